"""Serves an Oscar shop with its own views. `seed` creates the tables, two products, and a basket for two customers."""

import os
import sys

import django
import oscar
from django.apps import apps
from django.conf import settings
from django.core.handlers.wsgi import WSGIHandler
from django.core.management import call_command
from django.core.servers import basehttp
from django.urls import include, path
from oscar import defaults

settings.configure(
    **{name: value for name, value in vars(defaults).items() if name.isupper()},
    SECRET_KEY="only for the corpus",
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    SITE_ID=1,
    LANGUAGE_CODE="en",
    LANGUAGES=[("en", "English")],
    STATIC_URL="/static/",
    INSTALLED_APPS=oscar.INSTALLED_APPS + ["sorl.thumbnail"],
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends.postgresql",
            "NAME": os.environ["PGDATABASE"],
            "ATOMIC_REQUESTS": True,
        }
    },
    MIDDLEWARE=[
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.middleware.csrf.CsrfViewMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
        "django.contrib.messages.middleware.MessageMiddleware",
        "oscar.apps.basket.middleware.BasketMiddleware",
    ],
    TEMPLATES=[
        {
            "BACKEND": "django.template.backends.django.DjangoTemplates",
            "APP_DIRS": True,
            "OPTIONS": {
                "context_processors": [
                    "django.template.context_processors.request",
                    "django.contrib.auth.context_processors.auth",
                    "django.contrib.messages.context_processors.messages",
                    "django.template.context_processors.i18n",
                    "oscar.apps.search.context_processors.search_form",
                    "oscar.apps.checkout.context_processors.checkout",
                    "oscar.core.context_processors.metadata",
                ]
            },
        }
    ],
    AUTHENTICATION_BACKENDS=["oscar.apps.customer.auth_backends.EmailBackend"],
    PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],
    EMAIL_BACKEND="django.core.mail.backends.dummy.EmailBackend",
    LOGGING={
        "version": 1,
        "handlers": {"stderr": {"class": "logging.StreamHandler", "level": "ERROR"}},
        "root": {"handlers": ["stderr"]},
        "disable_existing_loggers": False,
    },
    HAYSTACK_CONNECTIONS={"default": {"ENGINE": "haystack.backends.simple_backend.SimpleEngine"}},
)
django.setup()
urlpatterns = [path("i18n/", include("django.conf.urls.i18n")), path("", include(apps.get_app_config("oscar").urls[0]))]


def seed() -> None:
    # The models give the same tables as years of migrations, and much sooner.
    settings.MIGRATION_MODULES = {app.label: None for app in apps.get_app_configs()}
    call_command("migrate", run_syncdb=True, verbosity=0)
    model = apps.get_model
    kind = model("catalogue.ProductClass").objects.create(name="Ticket", requires_shipping=False)
    partner = model("partner.Partner").objects.create(name="Box office")
    records = []
    for title in ("Opera", "Ballet"):
        product = model("catalogue.Product").objects.create(title=title, product_class=kind)
        records.append(product.stockrecords.create(partner=partner, partner_sku=title, price=10, num_in_stock=5))
        # Otherwise the first two orders would also meet when they create this row.
        model("analytics.ProductRecord").objects.create(product=product)
    for name, in_basket in (("ann", records), ("bob", records[::-1])):
        user = model("auth.User").objects.create_user(name, f"{name}@example.com", f"{name}'s password")
        basket = model("basket.Basket").objects.create(owner=user)
        for record in in_basket:
            basket.lines.create(line_reference=record.partner_sku, product=record.product, stockrecord=record)


if sys.argv[1:] == ["seed"]:
    seed()
else:
    basehttp.run("127.0.0.1", int(os.environ["PORT"]), WSGIHandler(), threading=True)
