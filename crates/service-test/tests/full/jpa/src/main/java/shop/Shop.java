package shop;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import jakarta.persistence.ManyToOne;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.ResponseEntity;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A service with JPA's default ids. Each sale adds a purchase and its note. */
@SpringBootApplication
@RestController
public class Shop {
    @Entity(name = "stock")
    static class Stock {
        @Id int id;
        int amount;
    }

    @Entity(name = "purchase")
    static class Purchase {
        @Id @GeneratedValue Long id;
        int quantity = 1;
    }

    @Entity(name = "note")
    static class Note {
        @Id @GeneratedValue Long id;
        @ManyToOne Purchase purchase;
    }

    private final EntityManager entities;

    Shop(EntityManager entities) {
        this.entities = entities;
    }

    @PostMapping("/{variant}")
    @Transactional
    public ResponseEntity<Void> buy(@PathVariable String variant) {
        var lock = variant.equals("fixed") ? LockModeType.PESSIMISTIC_WRITE : LockModeType.NONE;
        var stock = entities.find(Stock.class, 1, lock);
        if (stock.amount < 1) {
            return ResponseEntity.status(409).build();
        }
        stock.amount -= 1;
        var note = new Note();
        note.purchase = new Purchase();
        entities.persist(note.purchase);
        entities.persist(note);
        return ResponseEntity.status(201).build();
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
    }
}
