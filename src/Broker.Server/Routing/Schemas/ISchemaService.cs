using Broker.Server.Security;

namespace Broker.Server.Routing.Schemas;

/// <summary>
/// How other extensions use the schema registry. Every method authorizes its caller, and fails with
/// <see cref="SchemaRequestException"/>. Thread-safe.
/// </summary>
/// <typeparam name="TParsed">The parsed schema of Broker.Schemas, on which the server does not depend.</typeparam>
internal interface ISchemaService<TParsed>
{
    Task<string[]> ListSubjectsAsync(CallContext call, bool withDeleted);

    Task<int[]> ListVersionsAsync(CallContext call, string subject, bool withDeleted = false);

    /// <param name="version">Null for the latest.</param>
    Task<VersionView> GetVersionAsync(CallContext call, string subject, int? version, bool withDeleted = false);

    /// <summary>The effective config of a subject, with the names of Confluent's API.</summary>
    Task<(string Compatibility, string Mode)> GetConfigAsync(CallContext call, string subject);

    Task<SchemaView> GetSchemaAsync(CallContext call, int id);

    /// <summary>The versions that have a schema, including deleted ones.</summary>
    Task<IEnumerable<(string Subject, int Version, bool IsDeleted)>> ListUsesAsync(CallContext call, int id);

    ValueTask<TParsed> GetParsedAsync(CallContext call, int id);

    /// <summary>Adds a version, unless the subject has the schema. The view's id is ignored.</summary>
    Task<(int Version, int Id)> RegisterAsync(CallContext call, string subject, SchemaView schema);

    /// <summary>The version that already has the schema, or else why a registration would be incompatible.</summary>
    Task<(int? Existing, string[] Conflicts)> PreviewAsync(CallContext call, string subject, SchemaView schema);
}

/// <summary>The extension that provides an <see cref="ISchemaService{TParsed}"/>.</summary>
internal interface ISchemaSource<TParsed>
{
    /// <summary>Null before the extension has started, and after it is disposed.</summary>
    ISchemaService<TParsed>? Schemas { get; }
}

internal sealed record VersionView(bool IsDeleted, SchemaView Schema);

/// <param name="Type">AVRO, PROTOBUF or JSON.</param>
internal sealed record SchemaView(
    int Id, string Type, string Text, IEnumerable<(string Name, string Subject, int Version)> References);

/// <summary>A request that the schema registry refused, or that failed.</summary>
/// <param name="code">Confluent's error code: the HTTP status, usually followed by two more digits.</param>
internal abstract class SchemaRequestException(int code, string message) : Exception(message)
{
    public int Code => code;

    public int Status => code < 1000 ? code : code / 100;
}
