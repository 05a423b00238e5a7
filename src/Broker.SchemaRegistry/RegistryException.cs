using Broker.Server.Routing.Schemas;

namespace Broker.SchemaRegistry;

/// <summary>A refused or failed request.</summary>
internal sealed class RegistryException(int code, string message) : SchemaRequestException(code, message)
{
    public const int BadRequest = 400;
    public const int Denied = 40301;
    public const int SubjectNotFound = 40401;
    public const int VersionNotFound = 40402;
    public const int SchemaNotFound = 40403;
    public const int SubjectSoftDeleted = 40404;
    public const int SubjectNotSoftDeleted = 40405;
    public const int VersionSoftDeleted = 40406;
    public const int VersionNotSoftDeleted = 40407;
    public const int CompatibilityNotConfigured = 40408;
    public const int ModeNotConfigured = 40409;
    public const int Incompatible = 409;
    public const int InvalidSchema = 42201;
    public const int InvalidVersion = 42202;
    public const int InvalidCompatibility = 42203;
    public const int InvalidMode = 42204;
    public const int NotPermitted = 42205;
    public const int ReferenceExists = 42206;
    public const int InvalidSubject = 42208;
    public const int Overloaded = 429;
    public const int StoreError = 50001;
    public const int TimedOut = 50002;
    public const int NotReady = 503;

    public const string NoContexts = "Schema contexts are not supported; use a plain subject name.";

    public IReadOnlyList<Conflict> Conflicts { get; init; } = [];

    public static RegistryException NoSubject(string subject) =>
        new(SubjectNotFound, $"Subject '{subject}' not found.{(IsInContext(subject) ? $" {NoContexts}" : "")}");

    public static bool IsInContext(string subject) => subject.StartsWith(":.", StringComparison.Ordinal);

    public static RegistryException NoVersion(string subject, int version) =>
        new(VersionNotFound, $"Version {version} of subject '{subject}' not found.");

    public static RegistryException NoSchema(int id) => new(SchemaNotFound, $"Schema {id} not found.");

    public static RegistryException Unavailable() =>
        new(NotReady, "This broker is starting or stopping. Retry shortly, or use another broker.");
}

/// <summary>Why a schema is incompatible with an earlier version.</summary>
/// <param name="IsForward">The earlier version cannot read the new data, rather than the reverse.</param>
internal sealed record Conflict(int Version, bool IsForward, string Field, string Reason)
{
    /// <summary>Whether it concerns a reserved field. The version is 0 if no earlier one reserves any.</summary>
    public bool IsReservation { get; init; }

    public override string ToString() => IsReservation ? $"Reserved field {Field}: {Reason}"
        : (IsForward ? $"Version {Version} cannot read the new data" : $"Data of version {Version} is unreadable")
            + $" at {Field}: {Reason}";
}
