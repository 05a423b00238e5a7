using System.Text.Json;
using Broker.Client.SchemaRegistry.Rest;

namespace Broker.Client.SchemaRegistry;

/// <summary>
/// A client for this broker's schema registry or Confluent's. It connects on first use. After a connection error, a
/// timeout or HTTP 408, 429 or 5xx, it retries with the next URL. Thread-safe: create one for each registry.
/// </summary>
public sealed class SchemaRegistryClient : ISchemaRegistryClient, IDisposable
{
    private const int MaxReferences = 2000;
    private const int MaxListedVersions = 1_000_000;
    private const int PageSize = 250;

    private readonly RestTransport _rest;
    private readonly LoadingCache<int, SchemaDefinition> _schemas;

    /// <summary>Creates a client with default options for comma-separated URLs.</summary>
    /// <exception cref="ArgumentException">A URL is invalid.</exception>
    public SchemaRegistryClient(string urls)
        : this(SchemaRegistryOptions.For(urls))
    {
    }

    /// <summary>Creates a client.</summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public SchemaRegistryClient(SchemaRegistryOptions options)
    {
        Options = options.Validated();
        _rest = new(options);
        _schemas = new(options, id => GetAsync($"schemas/ids/{id}", RestJson.Schema, CancellationToken.None));
    }

    internal SchemaRegistryOptions Options { get; }

    /// <inheritdoc/>
    public Task<IReadOnlyList<string>> ListSubjectsAsync(
        string? prefix = null, bool includeDeleted = false, CancellationToken token = default)
    {
        string filter = prefix is null ? "" : $"&subjectPrefix={Uri.EscapeDataString(prefix)}";
        return GetAsync($"subjects?deleted={Flag(includeDeleted)}{filter}", RestJson.Strings, token);
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<int>> ListVersionsAsync(
        string subject, bool includeDeleted = false, CancellationToken token = default) =>
        GetAsync($"subjects/{Escape(subject)}/versions?deleted={Flag(includeDeleted)}", RestJson.Numbers, token);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<ListedVersion>> ListAllVersionsAsync(CancellationToken token = default)
    {
        OrderedDictionary<SubjectVersion, ListedVersion> found = [];
        for (int offset = 0; offset <= MaxListedVersions;)
        {
            string path = $"schemas?deleted=true&aliases=true&offset={offset}&limit={PageSize}";
            IReadOnlyList<ListedVersion> page = await GetAsync(path, RestJson.Listed, token).ConfigureAwait(false);
            int before = found.Count;
            foreach (ListedVersion version in page)
                found[new(version.Subject, version.Version)] = version;

            // A registry may shorten a page, or ignore the offset.
            if (found.Count == before)
                return [.. found.Values];
            offset += page.Count;
        }

        throw new SchemaRegistryException($"the registry has over {MaxListedVersions} versions; list them by subject");
    }

    /// <inheritdoc/>
    public Task<RegisteredSchema> GetVersionAsync(
        string subject, int? version = null, bool includeDeleted = false, CancellationToken token = default) =>
        GetAsync($"{PathOf(subject, version)}?deleted={Flag(includeDeleted)}", RestJson.Registered, token);

    /// <inheritdoc/>
    public Task<SchemaDefinition> GetSchemaAsync(int id, CancellationToken token = default) =>
        _schemas.GetAsync(id, token).AsTask();

    /// <inheritdoc/>
    public Task<IReadOnlyList<SubjectVersion>> ListUsesAsync(
        int id, bool includeDeleted = false, CancellationToken token = default) =>
        GetAsync($"schemas/ids/{id}/versions?deleted={Flag(includeDeleted)}", RestJson.Uses, token);

    /// <inheritdoc/>
    public Task<IReadOnlyList<int>> ListReferencingIdsAsync(
        string subject, int version, CancellationToken token = default) =>
        GetAsync($"{PathOf(subject, version)}/referencedby", RestJson.Numbers, token);

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<string, SchemaDefinition>> ResolveReferencesAsync(
        SchemaDefinition schema, CancellationToken token = default)
    {
        Dictionary<string, SchemaDefinition> found = [];
        Queue<SchemaReference> due = new(schema.References);
        while (due.TryDequeue(out SchemaReference? next))
        {
            if (found.ContainsKey(next.Name))
                continue;
            if (found.Count == MaxReferences)
                throw new InvalidDataException($"the schema references more than {MaxReferences} others");
            RegisteredSchema used =
                await GetVersionAsync(next.Subject, next.Version, includeDeleted: true, token).ConfigureAwait(false);
            found.Add(next.Name, used.Schema);
            foreach (SchemaReference reference in used.Schema.References)
                due.Enqueue(reference);
        }

        return found;
    }

    /// <inheritdoc/>
    public Task<int> RegisterAsync(
        string subject, SchemaDefinition schema, bool normalize = false, CancellationToken token = default) =>
        PostAsync($"subjects/{Escape(subject)}/versions?normalize={Flag(normalize)}", schema, RestJson.Id, token);

    /// <inheritdoc/>
    public Task ImportAsync(RegisteredSchema schema, CancellationToken token = default) => _rest.SendAsync(
        HttpMethod.Post,
        $"subjects/{Escape(schema.Subject)}/versions",
        RestJson.Write(schema.Schema, schema),
        RestJson.Id,
        token);

    /// <inheritdoc/>
    public async Task<RegisteredSchema?> FindAsync(
        string subject, SchemaDefinition schema, bool normalize = false, CancellationToken token = default)
    {
        string path = $"subjects/{Escape(subject)}?normalize={Flag(normalize)}";
        try
        {
            return await PostAsync(path, schema, RestJson.Registered, token).ConfigureAwait(false);
        }
        catch (SchemaRegistryException e)
            when (e.ErrorCode is SchemaErrorCodes.SubjectNotFound or SchemaErrorCodes.SchemaNotFound)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public async Task<CompatibilityResult> CheckCompatibilityAsync(
        string subject,
        SchemaDefinition schema,
        int? version = null,
        bool normalize = false,
        CancellationToken token = default)
    {
        string versions = version is null ? $"subjects/{Escape(subject)}/versions" : PathOf(subject, version);
        string path = $"compatibility/{versions}?verbose=true&normalize={Flag(normalize)}";
        try
        {
            return await PostAsync(path, schema, RestJson.Compatibility, token).ConfigureAwait(false);
        }
        catch (SchemaRegistryException e) when (version is null && e.ErrorCode == SchemaErrorCodes.SubjectNotFound)
        {
            return new(IsCompatible: true, []);
        }
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<int>> DeleteSubjectAsync(
        string subject, bool permanent = false, CancellationToken token = default) =>
        DeleteAsync($"subjects/{Escape(subject)}?permanent={Flag(permanent)}", RestJson.Numbers, token);

    /// <inheritdoc/>
    public async Task<int> DeleteVersionAsync(
        string subject, int? version, bool permanent = false, CancellationToken token = default)
    {
        // A retry of "latest" after a lost response would delete a second version.
        version ??= (await GetVersionAsync(subject, null, permanent, token).ConfigureAwait(false)).Version;
        string path = $"{PathOf(subject, version)}?permanent={Flag(permanent)}";
        return await DeleteAsync(path, json => json.GetInt32(), token).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<CompatibilityLevel?> GetCompatibilityAsync(
        string? subject = null, bool inherit = true, CancellationToken token = default) =>
        GetSettingAsync("config", subject, inherit, RestJson.Level, token);

    /// <inheritdoc/>
    public Task SetCompatibilityAsync(string? subject, CompatibilityLevel? level, CancellationToken token = default) =>
        SetSettingAsync(SettingPath("config", subject), level is { } set ? RestJson.Write(set) : null, token);

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<string, string>> GetConfigAsync(
        string? subject, CancellationToken token = default)
    {
        try
        {
            return await GetAsync(SettingPath("config", subject), RestJson.Config, token).ConfigureAwait(false);
        }
        catch (SchemaRegistryException e) when (subject is not null && IsUnset(e))
        {
            return new Dictionary<string, string>();
        }
    }

    /// <inheritdoc/>
    public Task SetConfigAsync(string? subject, string name, string value, CancellationToken token = default) =>
        SetSettingAsync(SettingPath("config", subject), RestJson.WriteConfig(name, value), token);

    /// <inheritdoc/>
    public Task<RegistryMode?> GetModeAsync(
        string? subject = null, bool inherit = true, CancellationToken token = default) =>
        GetSettingAsync("mode", subject, inherit, RestJson.Mode, token);

    /// <inheritdoc/>
    public Task SetModeAsync(
        string? subject, RegistryMode? mode, bool force = false, CancellationToken token = default) => SetSettingAsync(
        $"{SettingPath("mode", subject)}?force={Flag(force)}", mode is { } set ? RestJson.Write(set) : null, token);

    /// <summary>Closes the connections. Calls in progress throw <see cref="ObjectDisposedException"/>.</summary>
    public void Dispose() => _rest.Dispose();

    private static string Flag(bool value) => value ? "true" : "false";

    private static string Escape(string subject)
    {
        // HTTP libraries resolve these as path segments, so the request would concern another resource.
        return string.IsNullOrEmpty(subject) || subject is "." or ".."
            ? throw new ArgumentException($"'{subject}' is not a subject name", nameof(subject))
            : Uri.EscapeDataString(subject);
    }

    private static string PathOf(string subject, int? version) =>
        $"subjects/{Escape(subject)}/versions/{(version is null ? "latest" : $"{version}")}";

    private static string SettingPath(string kind, string? subject) =>
        subject is null ? kind : $"{kind}/{Escape(subject)}";

    private static bool IsUnset(SchemaRegistryException error) => error.ErrorCode is SchemaErrorCodes.SubjectNotFound
        or SchemaErrorCodes.CompatibilityNotConfigured or SchemaErrorCodes.ModeNotConfigured;

    private Task<T> GetAsync<T>(string path, Func<JsonElement, T> read, CancellationToken token) =>
        _rest.SendAsync(HttpMethod.Get, path, null, read, token);

    private Task<T> DeleteAsync<T>(string path, Func<JsonElement, T> read, CancellationToken token) =>
        _rest.SendAsync(HttpMethod.Delete, path, null, read, token);

    private Task<T> PostAsync<T>(
        string path, SchemaDefinition schema, Func<JsonElement, T> read, CancellationToken token) =>
        _rest.SendAsync(HttpMethod.Post, path, RestJson.Write(schema), read, token);

    private async Task<T?> GetSettingAsync<T>(
        string kind, string? subject, bool inherit, Func<JsonElement, T?> read, CancellationToken token)
        where T : struct
    {
        T? own = null;
        try
        {
            string path = $"{SettingPath(kind, subject)}?defaultToGlobal={Flag(inherit)}";
            own = await GetAsync(path, read, token).ConfigureAwait(false);
        }
        catch (SchemaRegistryException e) when (subject is not null && IsUnset(e))
        {
            // Older registries ignore defaultToGlobal.
        }

        return own is null && inherit && subject is not null
            ? await GetAsync(kind, read, token).ConfigureAwait(false)
            : own;
    }

    private async Task SetSettingAsync(string path, byte[]? body, CancellationToken token)
    {
        try
        {
            await _rest.SendAsync(body is null ? HttpMethod.Delete : HttpMethod.Put, path, body, _ => true, token)
                .ConfigureAwait(false);
        }
        catch (SchemaRegistryException e) when (body is null && IsUnset(e))
        {
            // There was nothing to remove.
        }
    }
}
