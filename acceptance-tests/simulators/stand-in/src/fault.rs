//! What tests can break.

/// A way in which a deployment can be broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Control expects another audience than the engine's tokens have.
    WrongAudience,
    /// The gateway does not admit the client's address.
    ForbiddenAddress,
    /// No pod of the engine is ready.
    EngineDown,
    /// No pod of control is ready.
    ControlDown,
    /// The engine acknowledges writes, and does not store them.
    LostWrites,
    /// The engine takes a quarter of a second for each request.
    SlowEngine,
    /// The engine reads only the first batch of a range, as the real one does from FoundationDB.
    ReadsFirstBatch,
    /// The engine allows every check.
    AllowsEverything,
    /// The engine's errors quote the credentials of the request.
    EchoesCredentials,
    /// The engine refuses every token.
    RefusesTokens,
    /// The gateway itself answers every request to an API with this status and body.
    GatewayAnswers(u16, &'static str),
}
