namespace Broker.Client.SchemaRegistry;

/// <summary>Common values of <see cref="SchemaRegistryException.ErrorCode"/>.</summary>
public static class SchemaErrorCodes
{
    /// <summary>The subject does not exist.</summary>
    public const int SubjectNotFound = 40401;

    /// <summary>The subject has no such version.</summary>
    public const int VersionNotFound = 40402;

    /// <summary>No schema has this id, or the subject does not have this schema.</summary>
    public const int SchemaNotFound = 40403;

    /// <summary>The subject is already soft-deleted.</summary>
    public const int SubjectSoftDeleted = 40404;

    /// <summary>A subject must be soft-deleted before it is deleted permanently.</summary>
    public const int SubjectNotSoftDeleted = 40405;

    /// <summary>The version is already soft-deleted.</summary>
    public const int VersionSoftDeleted = 40406;

    /// <summary>A version must be soft-deleted before it is deleted permanently.</summary>
    public const int VersionNotSoftDeleted = 40407;

    /// <summary>The subject has no compatibility level of its own.</summary>
    public const int CompatibilityNotConfigured = 40408;

    /// <summary>The subject has no mode of its own.</summary>
    public const int ModeNotConfigured = 40409;

    /// <summary>The subject's compatibility level does not allow the schema.</summary>
    public const int IncompatibleSchema = 409;

    /// <summary>The schema can't be parsed, or a reference does not exist.</summary>
    public const int InvalidSchema = 42201;

    /// <summary>The mode does not allow the change.</summary>
    public const int OperationNotPermitted = 42205;

    /// <summary>Another schema references the version.</summary>
    public const int ReferenceExists = 42206;
}
