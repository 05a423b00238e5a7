namespace Broker.Client.SchemaRegistry;

/// <summary>
/// A client for Confluent's schema registry REST API. Thread-safe. Every method throws
/// <see cref="SchemaRegistryException"/> if the registry rejects the call or can't be reached in time. Only
/// <see cref="GetSchemaAsync"/> is cached.
/// </summary>
public interface ISchemaRegistryClient
{
    /// <summary>Lists the subjects, or those whose names start with <paramref name="prefix"/>.</summary>
    Task<IReadOnlyList<string>> ListSubjectsAsync(
        string? prefix = null, bool includeDeleted = false, CancellationToken token = default);

    /// <summary>Lists a subject's versions in ascending order.</summary>
    Task<IReadOnlyList<int>> ListVersionsAsync(
        string subject, bool includeDeleted = false, CancellationToken token = default);

    /// <summary>Returns a version of a subject, or the latest one for null.</summary>
    Task<RegisteredSchema> GetVersionAsync(
        string subject, int? version = null, bool includeDeleted = false, CancellationToken token = default);

    /// <summary>Returns the schema with an id.</summary>
    Task<SchemaDefinition> GetSchemaAsync(int id, CancellationToken token = default);

    /// <summary>Lists the subject versions that have a schema id.</summary>
    Task<IReadOnlyList<SubjectVersion>> ListUsesAsync(
        int id, bool includeDeleted = false, CancellationToken token = default);

    /// <summary>Lists the ids of the schemas that reference a version.</summary>
    Task<IReadOnlyList<int>> ListReferencingIdsAsync(string subject, int version, CancellationToken token = default);

    /// <summary>Returns the schemas that a schema references directly or indirectly, by reference name.</summary>
    /// <exception cref="InvalidDataException">There are more than 1,000.</exception>
    Task<IReadOnlyDictionary<string, SchemaDefinition>> ResolveReferencesAsync(
        SchemaDefinition schema, CancellationToken token = default);

    /// <summary>Adds a version to a subject, unless it has this schema already. Returns the schema's id.</summary>
    Task<int> RegisterAsync(
        string subject, SchemaDefinition schema, bool normalize = false, CancellationToken token = default);

    /// <summary>Registers a schema with its id and version. This needs <see cref="RegistryMode.Import"/>.</summary>
    Task ImportAsync(RegisteredSchema schema, CancellationToken token = default);

    /// <summary>Returns the version of a subject that has this schema, or null if there is none.</summary>
    Task<RegisteredSchema?> FindAsync(
        string subject, SchemaDefinition schema, bool normalize = false, CancellationToken token = default);

    /// <summary>
    /// Checks a schema against one version, or for null against those that its registration would check. Every valid
    /// schema is compatible with a subject that does not exist.
    /// </summary>
    Task<CompatibilityResult> CheckCompatibilityAsync(
        string subject,
        SchemaDefinition schema,
        int? version = null,
        bool normalize = false,
        CancellationToken token = default);

    /// <summary>
    /// Deletes a subject and returns its versions. A soft delete keeps their ids readable, and must precede a permanent
    /// one. If a response is lost, the retry reports that the subject is already deleted.
    /// </summary>
    Task<IReadOnlyList<int>> DeleteSubjectAsync(
        string subject, bool permanent = false, CancellationToken token = default);

    /// <summary>As <see cref="DeleteSubjectAsync"/> for one version, or the latest one for null.</summary>
    Task<int> DeleteVersionAsync(
        string subject, int? version, bool permanent = false, CancellationToken token = default);

    /// <summary>
    /// Returns a subject's compatibility level, or the registry's for a null subject. Without
    /// <paramref name="inherit"/>, the result is null for a subject that has no level of its own.
    /// </summary>
    Task<CompatibilityLevel?> GetCompatibilityAsync(
        string? subject = null, bool inherit = true, CancellationToken token = default);

    /// <summary>Sets a subject's level, or the registry's for a null subject. A null level removes it.</summary>
    Task SetCompatibilityAsync(string? subject, CompatibilityLevel? level, CancellationToken token = default);

    /// <summary>Lists the versions of all subjects in the default context, soft-deleted ones included.</summary>
    /// <exception cref="SchemaRegistryException">A request fails, or there are over a million versions.</exception>
    Task<IReadOnlyList<ListedVersion>> ListAllVersionsAsync(CancellationToken token = default) =>
        throw new NotSupportedException($"This client does not implement {nameof(ListAllVersionsAsync)}.");

    /// <summary>
    /// Returns a subject's config, or the registry's for a null subject, by the names of the REST API, such as
    /// <c>normalize</c>. Values other than strings are JSON. Empty for a subject that has no config of its own.
    /// </summary>
    Task<IReadOnlyDictionary<string, string>> GetConfigAsync(string? subject, CancellationToken token = default) =>
        throw new NotSupportedException($"This client does not implement {nameof(GetConfigAsync)}.");

    /// <summary>Sets one config of a subject, or of the registry for null, to true, false or a word.</summary>
    Task SetConfigAsync(string? subject, string name, string value, CancellationToken token = default) =>
        throw new NotSupportedException($"This client does not implement {nameof(SetConfigAsync)}.");

    /// <summary>As <see cref="GetCompatibilityAsync"/>, for the mode.</summary>
    Task<RegistryMode?> GetModeAsync(string? subject = null, bool inherit = true, CancellationToken token = default);

    /// <summary>
    /// Sets a subject's mode, or the registry's for a null subject. A null mode removes it. Where schemas exist,
    /// <see cref="RegistryMode.Import"/> needs <paramref name="force"/>.
    /// </summary>
    Task SetModeAsync(string? subject, RegistryMode? mode, bool force = false, CancellationToken token = default);
}
