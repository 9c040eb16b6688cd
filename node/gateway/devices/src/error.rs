//! Device errors, each with its remedy.

use thiserror::Error;
use tr::tr;

/// Why a device cannot be read. Its text says what to do next.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum DeviceError {
    /// The address is invalid.
    #[error("{}", tr!("invalid device address {at}: {reason}", at = format!("{at:?}"), reason))]
    Address {
        /// What was typed.
        at: String,
        /// The problem and the expected form.
        reason: String,
    },
    /// A profile cannot be found or read.
    #[error("{}", tr!("profile {name}: {reason}", name = format!("{name:?}"), reason))]
    Profile {
        /// Its name or file.
        name: String,
        /// What is wrong, and what to do.
        reason: String,
    },
    /// No connection can be made.
    #[error("{}", tr!(
        "cannot reach {at} ({reason}); check the power, cabling, address and port",
        at, reason
    ))]
    Unreachable {
        /// The device address.
        at: String,
        /// The underlying error.
        reason: String,
    },
    /// The user may not open the serial port.
    #[error("{}", tr!(
        "no permission to open {at}; add this user to the port's group, usually dialout",
        at
    ))]
    PortDenied {
        /// The device address.
        at: String,
    },
    /// The MQTT broker rejected the login or a subscription.
    #[error("{}", tr!(
        "{at}: the broker rejected the {1}; check user, password_file and the broker's ACL",
        at, denied(what)
    ))]
    BrokerDenied {
        /// The device address.
        at: String,
        /// What was rejected.
        what: &'static str,
    },
    /// The TLS handshake with the MQTT broker failed.
    #[error("{}", tr!(
        "{at}: TLS failed ({reason}); check the host name, the port and ca_file",
        at, reason
    ))]
    Tls {
        /// The device address.
        at: String,
        /// The cause.
        reason: String,
    },
    /// The battery would not return to local control by itself. No setpoint was written.
    #[error("{}", tr!(
        "{at} has no working revert timer, so a setpoint would outlast a gateway failure; to \
         accept that risk, set allow_no_revert_timer = true for the battery",
        at
    ))]
    NoRevertTimer {
        /// The device address.
        at: String,
    },
    /// A write was acknowledged, but the register has a different value.
    #[error("{}", tr!(
        "{at} did not apply the write to register {register}; enable remote control on the \
         device and check its power limits",
        at, register
    ))]
    NotApplied {
        /// The device address.
        at: String,
        /// The register address.
        register: u16,
    },
    /// The device ends the connection.
    #[error("{}", tr!(
        "{at} closed the connection; check whether the device is asleep or another client is \
         using its only connection",
        at
    ))]
    Closed {
        /// The device address.
        at: String,
    },
    /// The device does not answer.
    #[error("{}", tr!(
        "{at} is not responding; check the unit ID or meter address, the serial settings, and \
         whether the device sleeps at night",
        at
    ))]
    Silent {
        /// The device address.
        at: String,
    },
    /// An MQTT address has no profile.
    #[error("{}", tr!(
        "{at}: an MQTT profile is required; choose one of: {profiles}",
        at, profiles
    ))]
    Unnamed {
        /// The device address.
        at: String,
        /// The names to choose from.
        profiles: String,
    },
    /// No current reading has been published for the device.
    #[error("{}", tr!(
        "{at}: no current energy reading was received; check the topic, and that the publisher \
         and its sensor are online, and any serial number in the address",
        at
    ))]
    Unheard {
        /// The device address.
        at: String,
    },
    /// Messages arrive, but without the field that the profile reads.
    #[error("{}", tr!(
        "{at}: the messages have no {expected}, but these fields: {fields}; choose another \
         profile, or adapt one with wattle meter profile",
        at, expected, fields
    ))]
    MissingField {
        /// The device address.
        at: String,
        /// The path in the profile.
        expected: String,
        /// The paths in the latest message.
        fields: String,
    },
    /// The device reports that it is busy.
    #[error("{}", tr!(
        "{at} is busy; reduce the number of clients polling it, or try again in a minute",
        at
    ))]
    Busy {
        /// The device address.
        at: String,
    },
    /// The device rejected the request.
    #[error("{}", tr!(
        "{at} rejected {what}: {reason}; check that the profile matches the device model",
        at, what, reason
    ))]
    Refused {
        /// The device address.
        at: String,
        /// What was asked for.
        what: String,
        /// The device's error.
        reason: String,
    },
    /// The device has no battery, or its profile does not support battery control.
    #[error("{}", tr!(
        "{at} does not support battery control; see docs/reference/devices.md for supported \
         devices",
        at
    ))]
    NoBattery {
        /// The device address.
        at: String,
    },
    /// The response is invalid.
    #[error("{}", tr!(
        "invalid response from {at}: {reason}; check that the address and profile match the \
         device",
        at, reason
    ))]
    Odd {
        /// The device address.
        at: String,
        /// Why it is invalid.
        reason: String,
    },
    /// The device responds, but cannot be identified.
    #[error("{}", tr!(
        "{at} responded but could not be identified; specify one of these profiles: {profiles}",
        at, profiles
    ))]
    Unrecognized {
        /// The device address.
        at: String,
        /// The names to choose from.
        profiles: String,
    },
}

impl DeviceError {
    /// The error for an address that cannot be used.
    pub(crate) fn address(at: &str, reason: String) -> DeviceError {
        let at = at.to_owned();
        DeviceError::Address { at, reason }
    }

    /// The error for a profile that cannot be used.
    pub(crate) fn profile(name: impl ToString, reason: impl ToString) -> DeviceError {
        DeviceError::Profile {
            name: name.to_string(),
            reason: reason.to_string(),
        }
    }
}

/// Translates what a broker rejected.
fn denied(what: &str) -> String {
    match what {
        "login" => tr!("login"),
        "subscription" => tr!("subscription"),
        other => other.to_owned(),
    }
}
