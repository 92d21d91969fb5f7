"""A service with SQLAlchemy's ORM and psycopg. Each sale adds a note."""

import os
from collections.abc import Callable
from http import HTTPStatus
from wsgiref.simple_server import make_server

from sqlalchemy import create_engine
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column

engine = create_engine(os.environ["DATABASE_URL"].replace("postgresql:", "postgresql+psycopg:"), pool_pre_ping=True)


class Base(DeclarativeBase):
    id: Mapped[int] = mapped_column(primary_key=True)


class Stock(Base):
    __tablename__ = "stock"
    amount: Mapped[int]


class Note(Base):
    __tablename__ = "note"
    body: Mapped[str]


def buy(is_fixed: bool) -> HTTPStatus:
    with Session(engine) as session, session.begin():
        stock = session.get_one(Stock, 1, with_for_update=is_fixed)
        if stock.amount < 1:
            return HTTPStatus.CONFLICT
        stock.amount -= 1
        session.add(Note(body="sold"))
        return HTTPStatus.CREATED


def application(environ: dict[str, str], start_response: Callable[..., object]) -> list[bytes]:
    status = buy(environ["PATH_INFO"] == "/fixed")
    start_response(f"{status.value} {status.phrase}", [])
    return []


make_server("127.0.0.1", int(os.environ["PORT"]), application).serve_forever()
