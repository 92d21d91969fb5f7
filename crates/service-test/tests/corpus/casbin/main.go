// Serves POST /grant, which loads Casbin's policy from PostgreSQL and adds one rule to it.
package main

import (
	"log"
	"net/http"
	"os"

	"github.com/casbin/casbin/v2"
	"github.com/casbin/casbin/v2/model"
	gormadapter "github.com/casbin/gorm-adapter/v3"
	"gorm.io/driver/postgres"
	"gorm.io/gorm"
)

// grant adds the rule unless the policy has it.
func grant(adapter *gormadapter.Adapter, user string) error {
	access := model.NewModel()
	access.AddDef("r", "r", "user, page")
	access.AddDef("p", "p", "user, page")
	access.AddDef("e", "e", "some(where (p.eft == allow))")
	access.AddDef("m", "m", "r.user == p.user && r.page == p.page")
	enforcer, err := casbin.NewEnforcer(access, adapter)
	if err != nil {
		return err
	}
	_, err = enforcer.AddPolicy(user, "reports")
	return err
}

func main() {
	database, err := gorm.Open(postgres.Open(os.Getenv("DATABASE_URL")))
	if err != nil {
		log.Fatal(err)
	}
	isSetup := len(os.Args) > 1 && os.Args[1] == "migrate"
	if !isSetup {
		gormadapter.TurnOffAutoMigrate(database)
	}
	adapter, err := gormadapter.NewAdapterByDB(database)
	if err != nil {
		log.Fatal(err)
	}
	if isSetup {
		return
	}
	http.HandleFunc("/grant", func(response http.ResponseWriter, request *http.Request) {
		if err := grant(adapter, request.FormValue("user")); err != nil {
			http.Error(response, err.Error(), http.StatusInternalServerError)
		}
	})
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), nil))
}
