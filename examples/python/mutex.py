"""A wrong fix for the oversell: a mutex in the process. It protects nothing once the shop has two replicas."""

import threading

import shop
from shop import Reply, cancel_order, pay, track_shipment

__all__ = ["cancel_order", "pay", "place_order", "track_shipment"]

lock = threading.Lock()


def place_order(order_id: str, product: str) -> Reply:
    with lock:
        return shop.place_order(order_id, product)
