"""A service with Django and its development server. Each sale adds a note. With arguments, it is a manage.py."""

import os
import sys

import django
from django.conf import settings
from django.core.management import execute_from_command_line
from django.db import models, transaction
from django.http import HttpRequest, HttpResponse
from django.urls import path

# libpq takes the address and the login from PG*.
DATABASE = {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}
settings.configure(DATABASES={"default": DATABASE}, ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="test")
django.setup()


class Stock(models.Model):
    id = models.IntegerField(primary_key=True)
    amount = models.IntegerField()

    class Meta:
        app_label, db_table = "shop", "stock"


class Note(models.Model):
    id = models.AutoField(primary_key=True)
    body = models.TextField()

    class Meta:
        app_label, db_table = "shop", "note"


@transaction.atomic
def buy(_request: HttpRequest, variant: str) -> HttpResponse:
    stock = (Stock.objects.select_for_update() if variant == "fixed" else Stock.objects).get(id=1)
    if stock.amount < 1:
        return HttpResponse(status=409)
    stock.amount -= 1
    stock.save()
    Note.objects.create(body="sold")
    return HttpResponse(status=201)


urlpatterns = [path("<variant>", buy)]
execute_from_command_line(sys.argv if sys.argv[1:] else ["", "runserver", os.environ["PORT"], "--noreload"])
