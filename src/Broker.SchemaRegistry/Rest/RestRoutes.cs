using System.Globalization;
using Broker.Schemas;
using Broker.Server.Security;

namespace Broker.SchemaRegistry.Rest;

/// <summary>Confluent's REST API: decodes one request, calls the service, and encodes the result.</summary>
internal sealed class RestRoutes(RestCall call, CallContext caller, RegistryService registry)
{
    private const int MaxListedSchemas = 1000;
    private const string DefaultContext = ":.:";

    private static readonly string[] Methods = ["GET", "POST", "PUT", "DELETE"];

    public Task RunAsync()
    {
        string[] path = call.Segments();
        return Route(call.Method, path)?.Invoke() ?? throw (
            Array.Exists(Methods, method => Route(method, path) is not null)
                ? new RegistryException(405, "HTTP 405 Method Not Allowed")
                : NotFound(path));
    }

    // Stock serializers ask for associations, and continue without them after a 404.
    private static RegistryException NotFound(string[] path) => path switch
    {
        ["schemas", "guids", ..] => new(
            RegistryException.SchemaNotFound,
            "Schema GUIDs are not supported. Configure the producer's serializer to write the schema id as a prefix, "
            + "which is its default."),
        ["contexts", _, ..] => new(404, "Schema contexts are not supported; remove /contexts/NAME from the URL."),
        ["associations" or "exporters" or "dek-registry", ..] => new(404, $"/{path[0]} is not supported."),
        _ => new(404, "HTTP 404 Not Found"),
    };

    private Func<Task>? Route(string method, string[] path) => (method, path) switch
    {
        ("GET", []) => () => call.RespondWithTextAsync("{}"),
        ("GET", ["contexts"]) => () => RespondAsync(["."]),
        ("GET", ["schemas"]) => ListSchemasAsync,
        ("GET", ["schemas", "types"]) => () => RespondAsync(Enum.GetValues<SchemaFormat>().Select(one => one.Name())),
        ("GET", ["schemas", "ids", var id]) => () => GetSchemaAsync(id, isRaw: false),
        ("GET", ["schemas", "ids", var id, "schema"]) => () => GetSchemaAsync(id, isRaw: true),
        ("GET", ["schemas", "ids", var id, "subjects"]) => async () =>
            await RespondAsync(call.Page([.. (await ListUsesAsync(id)).Select(use => use.Subject).Distinct()])),
        ("GET", ["schemas", "ids", var id, "versions"]) => async () =>
            await call.RespondAsync(call.Page(await ListUsesAsync(id)), ResponseJson.WriteUse),
        ("GET", ["subjects"]) => async () =>
            await RespondAsync(call.Page(await registry.ListSubjectsAsync(caller, call.Deleted, Prefix()))),
        (_, ["subjects", var subject, .. var rest]) => RouteSubject(method, Plain(subject), rest),
        ("POST", ["compatibility", "subjects", var subject, "versions"]) => () => CheckAsync(Plain(subject), null),
        ("POST", ["compatibility", "subjects", var subject, "versions", var version]) =>
            () => CheckAsync(Plain(subject), VersionOf(version)),
        (_, ["config" or "mode"]) => RouteSetting(method, path[0], null),
        (_, ["config" or "mode", var subject]) =>
            RouteSetting(method, path[0], Plain(subject) is { Length: > 0 } name ? name : null),
        _ => null,
    };

    private Func<Task>? RouteSubject(string method, string subject, string[] path) => (method, path) switch
    {
        ("POST", []) => async () =>
            await RespondAsync(await registry.FindAsync(caller, subject, await ReadSchemaAsync(), call.Deleted)),
        ("DELETE", []) => async () =>
            await RespondAsync(await registry.DeleteSubjectAsync(caller, subject, call.Flag("permanent"))),
        ("GET", ["metadata"]) => () => FindByMetadataAsync(subject),
        ("GET", ["versions"]) => async () =>
            await RespondAsync(call.Page(await registry.ListVersionsAsync(caller, subject, call.Deleted))),
        ("POST", ["versions"]) => async () =>
            await RespondAsync(await registry.RegisterAsync(caller, subject, await ReadSchemaAsync())),
        ("GET", ["versions", var version]) => async () => await RespondAsync(await GetVersionAsync(subject, version)),
        ("GET", ["versions", var version, "schema"]) => async () =>
            await call.RespondWithTextAsync((await FormatAsync((await GetVersionAsync(subject, version)).Schema)).Text),
        ("GET", ["versions", var version, "referencedby"]) => async () =>
            await RespondAsync(call.Page(await registry.ListReferrersAsync(caller, subject, VersionOf(version)))),
        ("DELETE", ["versions", var version]) => () => DeleteVersionAsync(subject, version),
        _ => null,
    };

    private Func<Task>? RouteSetting(string method, string setting, string? subject) => (method, setting) switch
    {
        ("GET", "config") => async () =>
            await RespondAsync(await registry.GetConfigAsync(caller, subject, call.Flag("defaultToGlobal"))),
        ("PUT", "config") => () => SetConfigAsync(subject),
        ("DELETE", "config") => async () => await RespondAsync(await registry.DeleteConfigAsync(caller, subject)),
        ("GET", "mode") => async () =>
            await RespondAsync(await registry.GetModeAsync(caller, subject, call.Flag("defaultToGlobal"))),
        ("PUT", "mode") => async () => await RespondAsync(await registry.SetModeAsync(
            caller, subject, await call.ReadAsync(RequestJson.ReadMode), call.Flag("force"))),
        ("DELETE", "mode") => async () => await RespondAsync(await registry.DeleteModeAsync(caller, subject)),
        _ => null,
    };

    private static string Plain(string subject) =>
        subject.StartsWith(DefaultContext, StringComparison.Ordinal) ? subject[DefaultContext.Length..] : subject;

    private static int VersionOf(string text) => text is "latest" or "-1" ? RegistryService.Latest
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int version) && version > 0 ? version
        : throw new RegistryException(
            RegistryException.InvalidVersion, $"A version is a number from 1 to {int.MaxValue}, or 'latest'.");

    private static int IdOf(string text) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int id)
            ? id
            : throw new RegistryException(RegistryException.SchemaNotFound, "A schema id is a 32-bit whole number.");

    // Java clients send the wildcard for all contexts.
    private string Prefix() => call.Text("subjectPrefix") is var prefix and not ":*:" ? Plain(prefix) : "";

    private async Task<SchemaRequest> ReadSchemaAsync() =>
        await call.ReadAsync(RequestJson.ReadSchema) with { Normalize = call.Flag("normalize") };

    private async Task ListSchemasAsync() => await call.RespondAsync(
        await registry.ListSchemasAsync(
            caller, call.Deleted, Prefix(), call.Flag("latestOnly"), call.Count("offset") ?? 0,
            Math.Min(call.Count("limit") ?? MaxListedSchemas, MaxListedSchemas)),
        (json, version) =>
        {
            call.Hold(version.Schema);
            ResponseJson.WriteVersion(json, version);
        });

    private async Task GetSchemaAsync(string id, bool isRaw)
    {
        SchemaInfo schema = await FormatAsync(await registry.GetSchemaAsync(caller, IdOf(id)));
        await (isRaw
            ? call.RespondWithTextAsync(schema.Text)
            : call.RespondAsync(json => ResponseJson.WriteSchema(json, schema)));
    }

    private Task<SubjectVersion[]> ListUsesAsync(string id) => registry.ListUsesAsync(caller, IdOf(id), call.Deleted);

    private Task<VersionInfo> GetVersionAsync(string subject, string version) =>
        registry.GetVersionAsync(caller, subject, VersionOf(version), call.Deleted);

    private async Task FindByMetadataAsync(string subject)
    {
        (string?, string?)[] wanted = [.. call.Texts("key").Zip(call.Texts("value"))];
        await RespondAsync(await registry.FindByMetadataAsync(
            caller, subject, metadata => RequestJson.HasProperties(metadata, wanted), call.Deleted));
    }

    private async Task DeleteVersionAsync(string subject, string version)
    {
        int deleted = await registry.DeleteVersionAsync(caller, subject, VersionOf(version), call.Flag("permanent"));
        await call.RespondAsync(json => json.WriteNumberValue(deleted));
    }

    private async Task CheckAsync(string subject, int? version)
    {
        bool isVerbose = call.Flag("verbose");
        IReadOnlyList<Conflict> found = await registry.CheckAsync(caller, subject, await ReadSchemaAsync(), version);
        await call.RespondAsync(json => ResponseJson.WriteCheck(json, found, isVerbose));
    }

    private async Task SetConfigAsync(string? subject)
    {
        SubjectConfig change = await call.ReadAsync(body => RequestJson.ReadConfig(body, subject ?? ""));
        SubjectConfig config = await registry.SetConfigAsync(caller, change);
        await call.RespondAsync(json => ResponseJson.WriteConfig(json, config, "compatibility"));
    }

    private async Task<SchemaInfo> FormatAsync(SchemaInfo schema)
    {
        call.Hold(schema);
        SchemaInfo formatted = await registry.FormatAsync(caller, schema, call.Text("format"));
        if (formatted.Text.Length > schema.Text.Length)
            call.Hold(formatted);
        return formatted;
    }

    private async Task RespondAsync(VersionInfo version)
    {
        version = version with { Schema = await FormatAsync(version.Schema) };
        await call.RespondAsync(json => ResponseJson.WriteVersion(json, version));
    }

    private Task RespondAsync(SubjectConfig config) =>
        call.RespondAsync(json => ResponseJson.WriteConfig(json, config, "compatibilityLevel"));

    private Task RespondAsync(RegistryMode mode) => call.RespondAsync(json => ResponseJson.WriteMode(json, mode));

    private Task RespondAsync(IEnumerable<string> texts) =>
        call.RespondAsync(texts, (json, text) => json.WriteStringValue(text));

    private Task RespondAsync(IEnumerable<int> numbers) =>
        call.RespondAsync(numbers, (json, number) => json.WriteNumberValue(number));
}
