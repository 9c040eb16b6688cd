//! Role checks for actions, and the outcome codes recorded in an event's leaf.

use wattle_formats::limits::ITEMS_MAX;
use wattle_formats::registration::{MeterId, NodeId, ParticipantId, Role};
use wattle_formats::rejection::Rejection;

/// The codes that an event's leaf carries, or the refusal of the whole action.
pub(super) type Outcome = Result<Vec<u16>, Rejection>;

/// The role that an event was signed in.
///
/// Each method performs an action only for the roles that it is named after. Other roles get
/// [`Rejection::NotAllowed`] before any validation of the action.
#[derive(Debug, Clone, Copy)]
pub(super) struct Signer(pub(super) Role);

impl Signer {
    pub(super) fn registrar<T: Codes>(
        self,
        perform: impl FnOnce() -> Result<T, Rejection>,
    ) -> Outcome {
        let is_registrar = self.0 == Role::Registrar;
        allowed(is_registrar.then_some(()), |()| perform())
    }

    pub(super) fn treasurer<T: Codes>(
        self,
        perform: impl FnOnce() -> Result<T, Rejection>,
    ) -> Outcome {
        let is_treasurer = self.0 == Role::Treasurer;
        allowed(is_treasurer.then_some(()), |()| perform())
    }

    pub(super) fn registrar_or_treasurer<T: Codes>(
        self,
        perform: impl FnOnce() -> Result<T, Rejection>,
    ) -> Outcome {
        let is_office = matches!(self.0, Role::Registrar | Role::Treasurer);
        allowed(is_office.then_some(()), |()| perform())
    }

    pub(super) fn meter<T: Codes>(
        self,
        perform: impl FnOnce(MeterId) -> Result<T, Rejection>,
    ) -> Outcome {
        let meter = match self.0 {
            Role::Meter(meter) => Some(meter),
            _ => None,
        };
        allowed(meter, perform)
    }

    pub(super) fn node<T: Codes>(
        self,
        perform: impl FnOnce(NodeId) -> Result<T, Rejection>,
    ) -> Outcome {
        let node = match self.0 {
            Role::Node(node) => Some(node),
            _ => None,
        };
        allowed(node, perform)
    }

    /// A tenant's own key.
    pub(super) fn tenant<T: Codes>(
        self,
        perform: impl FnOnce(ParticipantId) -> Result<T, Rejection>,
    ) -> Outcome {
        let tenant = match self.0 {
            Role::Tenant(tenant) => Some(tenant),
            _ => None,
        };
        allowed(tenant, perform)
    }

    /// A tenant's own key or one of their delegate keys.
    pub(super) fn trader<T: Codes>(
        self,
        perform: impl FnOnce(ParticipantId) -> Result<T, Rejection>,
    ) -> Outcome {
        let tenant = match self.0 {
            Role::Tenant(tenant) | Role::Delegate(tenant) => Some(tenant),
            _ => None,
        };
        allowed(tenant, perform)
    }

    /// A tenant, or the registrar, for whom `perform` receives `None`.
    pub(super) fn tenant_or_registrar<T: Codes>(
        self,
        perform: impl FnOnce(Option<ParticipantId>) -> Result<T, Rejection>,
    ) -> Outcome {
        let signer = match self.0 {
            Role::Tenant(tenant) => Some(Some(tenant)),
            Role::Registrar => Some(None),
            _ => None,
        };
        allowed(signer, perform)
    }

    /// The registrar, the treasurer or the regulator.
    pub(super) fn office<T: Codes>(
        self,
        perform: impl FnOnce() -> Result<T, Rejection>,
    ) -> Outcome {
        let is_office = matches!(self.0, Role::Registrar | Role::Treasurer | Role::Regulator);
        allowed(is_office.then_some(()), |()| perform())
    }

    /// A tenant, the registrar or the treasurer: the roles on whose behalf a browser can sign.
    pub(super) fn grantor<T: Codes>(
        self,
        perform: impl FnOnce() -> Result<T, Rejection>,
    ) -> Outcome {
        let is_grantor = matches!(self.0, Role::Tenant(_) | Role::Registrar | Role::Treasurer);
        allowed(is_grantor.then_some(()), |()| perform())
    }

    /// Every role except a delegate or a clerk.
    pub(super) fn any_but_delegate<T: Codes>(
        self,
        perform: impl FnOnce() -> Result<T, Rejection>,
    ) -> Outcome {
        let is_delegate = matches!(self.0, Role::Delegate(_) | Role::Clerk);
        allowed((!is_delegate).then_some(()), |()| perform())
    }
}

fn allowed<W, T: Codes>(
    signer: Option<W>,
    perform: impl FnOnce(W) -> Result<T, Rejection>,
) -> Outcome {
    let signer = signer.ok_or(Rejection::NotAllowed)?;
    perform(signer).map(Codes::codes)
}

/// Converts an action's result to the outcome codes in its leaf.
pub(super) trait Codes {
    fn codes(self) -> Vec<u16>;
}

/// An action without items has a single success code.
impl Codes for () {
    fn codes(self) -> Vec<u16> {
        vec![0]
    }
}

/// A list, with a code for each item.
impl Codes for Vec<u16> {
    fn codes(self) -> Vec<u16> {
        self
    }
}

/// Processes each item independently and returns one code per item, with 0 for success.
pub(super) fn by_item<T>(
    items: &[T],
    mut judge: impl FnMut(u16, &T) -> Result<(), Rejection>,
) -> Outcome {
    if items.is_empty() {
        return Err(Rejection::ListEmpty);
    }
    if items.len() > ITEMS_MAX {
        return Err(Rejection::ListTooLong);
    }
    let judged = items.iter().enumerate().map(|(place, item)| {
        let place = u16::try_from(place).expect("a list has at most 1,000 items");
        judge(place, item).err().map_or(0, Rejection::code)
    });
    Ok(judged.collect())
}
