"""Creates the database with one user of each tenant."""

import django
from django.contrib.auth import get_user_model
from django.core.management import call_command

django.setup()
call_command("makemigrations", "shop")
call_command("migrate")
for name, tenant in ("ann", "acme"), ("bob", "globex"):
    get_user_model().objects.create_user(name, password=f"password of {name}", tenant=tenant)
