//! `edge_account`: a resource with an identity, a list and write-only attributes. It returns its
//! secrets wherever it can, so that the framework has to remove them.

use tf_provider::{
    ApplyContext, Diagnostic, Diagnostics, ListResource, Model, ReadContext, ReadResult, Resource,
    Value,
};

/// An account.
#[derive(Model, Clone, Default, PartialEq)]
pub(crate) struct Account {
    /// Realm.
    #[attr(required, requires_replace, identity)]
    realm: Value<String>,
    /// Name. The account `broken` can be neither completed nor imported.
    #[attr(required, requires_replace, identity)]
    name: Value<String>,
    /// Password.
    #[attr(optional, write_only)]
    password: Value<String>,
    /// Version of the passwords.
    #[attr(optional)]
    password_version: Value<u32>,
    /// Length of all passwords that the API has received.
    #[attr(computed)]
    received: Value<usize>,
    /// Recovery code.
    #[attr(computed, sensitive)]
    code: Value<String>,
    #[block]
    device: Value<Vec<Device>>,
}

/// A device.
#[derive(Model, Clone, PartialEq)]
struct Device {
    /// Password.
    #[attr(required, write_only)]
    password: Value<String>,
}

/// Selects accounts.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct Filter {
    /// Realm of the accounts.
    #[attr(default = "main")]
    realm: Value<String>,
}

pub(crate) struct Accounts;

impl Resource for Accounts {
    const NAME: &'static str = "account";
    type ProviderData = ();
    type Model = Account;
    type Private = ();
    type PlannedPrivate = ();

    async fn create(
        &self,
        cx: &ApplyContext<Self>,
        (): (),
        mut plan: Account,
    ) -> Result<(Account, ()), Diagnostics> {
        let devices = plan.device.known().into_iter().flatten();
        let passwords = devices
            .map(|device| &device.password)
            .chain([&plan.password]);
        plan.received = passwords
            .filter_map(Value::as_str)
            .map(str::len)
            .sum::<usize>()
            .into();
        plan.code = Value::Null;
        cx.checkpoint(&plan, &());
        check(plan.name.require("name")?)?;
        Ok((plan, ()))
    }

    async fn read(&self, _: &ReadContext<()>, _: Option<()>, state: Account) -> ReadResult<Self> {
        let account = Account {
            password: "planted-by-the-api".into(),
            ..state
        };
        Ok(Some((account, None)))
    }

    async fn update(
        &self,
        cx: &ApplyContext<Self>,
        _: Option<()>,
        (): (),
        _: Account,
        plan: Account,
    ) -> Result<(Account, ()), Diagnostics> {
        self.create(cx, (), plan).await
    }

    async fn delete(
        &self,
        _: &ApplyContext<Self>,
        _: Option<()>,
        (): (),
        _: Account,
    ) -> Result<(), Diagnostics> {
        Ok(())
    }

    async fn import(
        &self,
        _: &ReadContext<()>,
        id: &str,
    ) -> Result<(Account, Option<()>), Diagnostics> {
        let (realm, name) = id
            .split_once('/')
            .ok_or_else(|| Diagnostic::error("Invalid ID"))?;
        check(name)?;
        let account = Account {
            realm: realm.into(),
            name: name.into(),
            password: "planted-by-the-api".into(),
            code: "recovery-code".into(),
            ..Account::default()
        };
        Ok((account, None))
    }

    fn import_id(&self, identity: &Account) -> Result<String, Diagnostics> {
        Ok(format!(
            "{}/{}",
            identity.realm.require("realm")?,
            identity.name.require("name")?
        ))
    }
}

fn check(name: &str) -> Result<(), Diagnostic> {
    if name == "broken" {
        return Err(Diagnostic::error("The account is broken"));
    }
    Ok(())
}

impl ListResource for Accounts {
    const NAME: &'static str = "account";
    type ProviderData = ();
    type Model = Filter;

    async fn list(&self, _: &ReadContext<()>, config: Filter) -> Result<Vec<String>, Diagnostics> {
        let realm = config.realm.require("realm")?;
        Ok(["ada", "broken", "bob"]
            .map(|name| format!("{realm}/{name}"))
            .into())
    }
}
