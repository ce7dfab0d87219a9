# Terraform's kubernetes provider cannot create subresources, so a provisioner mints the first password when this resource
# is created. The password goes to a file with mode 0600 on the machine that runs Terraform, not into the state.
#
# A failed provisioner taints the resource. The next apply succeeds only if it can mint a first password, or if the file holds
# the current one. To replace a lost password, set REPLACE in the environment; see ../ci/mint-once.sh.
terraform {
  required_version = ">= 1.4"
}

variable "credential" {
  type    = string
  default = "postgres-ci.app"
}

variable "password_file" {
  type = string
}

resource "terraform_data" "password" {
  triggers_replace = [var.credential]

  provisioner "local-exec" {
    command     = "../ci/mint-once.sh \"$CREDENTIAL\" \"$PASSWORD_FILE\""
    working_dir = path.module
    environment = {
      CREDENTIAL    = var.credential
      PASSWORD_FILE = abspath(var.password_file)
    }
  }
}
