# What the chart is without a value.
{}
