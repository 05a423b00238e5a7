using System.ComponentModel;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.HttpApi.Pipeline;
using Broker.Model.Acls;
using Broker.Schemas;
using Broker.Server.Http;
using Broker.Server.Routing.Schemas;
using Broker.Server.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Subjects;

/// <summary>The schema registry for the console. Deletes and configs go through the registry's own API.</summary>
internal static class SubjectEndpoints
{
    private const int MaxUses = 1000;
    private const int ConcurrentReads = 25;

    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder routes = api.MapGroup("").WithTags("Schemas");
        routes.MapGet("/subjects", ListAsync).WithName("listSubjects").WithSummary("List subjects");
        routes.MapGet("/subjects/{subject}", DescribeAsync).WithName("getSubject").WithSummary("Describe a subject");
        routes.MapGet("/subjects/{subject}/versions", ListVersionsAsync)
            .WithName("listVersions").WithSummary("List a subject's versions, newest first");
        routes.MapPost("/subjects/{subject}/versions", RegisterAsync).Accepts<NewVersion>(JsonBody.MediaType)
            .WithName("registerVersion").WithSummary("Register a schema, or check its compatibility");
        routes.MapGet("/subjects/{subject}/versions/{version}", GetVersionAsync)
            .WithName("getVersion").WithSummary("Get one version's schema");
        routes.MapGet("/schemas/{id}", GetSchemaAsync)
            .WithName("getSchema").WithSummary("Get a schema by id, with the versions that have it");
    }

    internal static async Task<Page<SubjectSummary>> ListAsync(
        ApiCall call, string? search, bool? deleted, string? after, int? limit, string? sort, bool? descending)
    {
        string[] names = await RegistryAccess.Of(call)
            .ListSubjectsAsync(call.Context, deleted == true);
        Page<string> page = new Sorting<string>(sort, descending).Text("name", name => name)
            .PageOf(names.Where(name => Paging.Matches(name, search)), name => name, after, limit);
        SubjectSummary[] items = await EachAsync(page.Items, name => DescribeAsync(call, name));
        return new(items, page.Total, page.Next);
    }

    internal static async Task<SubjectSummary> DescribeAsync(ApiCall call, string subject)
    {
        ISchemaService<ParsedSchema> registry = RegistryAccess.Of(call);
        int[] all = await registry.ListVersionsAsync(call.Context, subject, withDeleted: true);
        int[]? live = await OptionalAsync(registry.ListVersionsAsync(call.Context, subject));
        int latest = (live ?? all).Max();

        // Tested first, because every denied request is audited.
        bool canRead = call.Services.Authorizer.Allows(call.Context, AclOperation.Read, Resource.Subject(subject));
        VersionView? version = canRead
            ? await OptionalAsync(registry.GetVersionAsync(call.Context, subject, latest, withDeleted: true))
            : null;
        var config = await registry.GetConfigAsync(call.Context, subject);
        return new SubjectSummary(
            subject, latest, (live ?? all).Length, live is null, version?.Schema.Type,
            config.Compatibility, config.Mode);
    }

    internal static async Task<Page<VersionSummary>> ListVersionsAsync(
        ApiCall call, string subject, string? after, int? limit)
    {
        ISchemaService<ParsedSchema> registry = RegistryAccess.Of(call);
        int[] numbers = await registry.ListVersionsAsync(call.Context, subject, withDeleted: true);
        Page<int> page = Paging.Of(
            numbers, number => number.ToString("D10", CultureInfo.InvariantCulture), after, limit, descending: true);
        VersionSummary[] items = await EachAsync(page.Items, async number =>
        {
            VersionView found = await registry.GetVersionAsync(call.Context, subject, number, withDeleted: true);
            return new VersionSummary(number, found.Schema.Id, found.Schema.Type, found.IsDeleted);
        });
        return new(items, page.Total, page.Next);
    }

    internal static async Task<VersionDetail> GetVersionAsync(ApiCall call, string subject, string version)
    {
        ISchemaService<ParsedSchema> registry = RegistryAccess.Of(call);
        int[] all = await registry.ListVersionsAsync(call.Context, subject, withDeleted: true);
        int[] live = await OptionalAsync(registry.ListVersionsAsync(call.Context, subject)) ?? all;
        int number = version == "latest" ? live.Max()
            : int.TryParse(version, CultureInfo.InvariantCulture, out int parsed) && parsed > 0 ? parsed
            : throw Inputs.Invalid("version", version, "a number from 1, or latest");
        VersionView found = await registry.GetVersionAsync(call.Context, subject, number, withDeleted: true);
        int? previous = (found.IsDeleted ? all : live).Where(each => each < number).Max(each => (int?)each);
        return new VersionDetail(number, previous, found.IsDeleted, SchemaText.Of(found.Schema));
    }

    internal static async Task<RegistrationResult> RegisterAsync(ApiCall call, string subject, bool? dryRun)
    {
        // A schema is longer than the strings of other admin requests.
        using var body = new JsonBody(call);
        await body.ReceiveAsync(Math.Min(SchemaLimits.MaxTotalBytes, call.Limits.MaxRequestBytes));
        SchemaView schema = body.Parse(ApiJson.Default.NewVersion, hasRecords: true).ToView();
        ISchemaService<ParsedSchema> registry = RegistryAccess.Of(call);
        if (dryRun == true)
        {
            (int? existing, string[] conflicts) = await registry.PreviewAsync(call.Context, subject, schema);
            return new RegistrationResult(existing, Id: null, conflicts);
        }

        (int version, int id) = await registry.RegisterAsync(call.Context, subject, schema);
        return new RegistrationResult(version, id, []);
    }

    internal static async Task<SchemaUses> GetSchemaAsync(ApiCall call, int id)
    {
        ISchemaService<ParsedSchema> registry = RegistryAccess.Of(call);
        SchemaView schema = await registry.GetSchemaAsync(call.Context, id);
        var uses = await registry.ListUsesAsync(call.Context, id);
        return new SchemaUses(
            SchemaText.Of(schema),
            [.. uses.Take(MaxUses).Select(use => new SchemaUse(use.Subject, use.Version, use.IsDeleted))]);
    }

    /// <summary>Leaves out the items that were deleted since they were listed.</summary>
    private static async Task<TResult[]> EachAsync<T, TResult>(IReadOnlyList<T> items, Func<T, Task<TResult>> read)
        where TResult : class
    {
        List<TResult> results = [];
        foreach (T[] some in items.Chunk(ConcurrentReads))
            results.AddRange((await Task.WhenAll(some.Select(item => OptionalAsync(read(item))))).OfType<TResult>());
        return [.. results];
    }

    private static async Task<T?> OptionalAsync<T>(Task<T> read)
        where T : class
    {
        try
        {
            return await read;
        }
        catch (SchemaRequestException e) when (e.Status == StatusCodes.Status404NotFound)
        {
            return null;
        }
    }
}

internal sealed record SubjectSummary(
    string Name, int LatestVersion, int VersionCount, bool Deleted,
    [property: Description("AVRO, PROTOBUF or JSON. Null without the Read permission.")] string? Type,
    string Compatibility, string Mode);

internal sealed record VersionSummary(int Version, int Id, string Type, bool Deleted);

internal sealed record VersionDetail(
    int Version,
    [property: Description("The version before it; a live version skips deleted ones.")] int? Previous,
    bool Deleted,
    SchemaText Schema);

internal sealed record SchemaText(
    int Id, string Type, [property: JsonConverter(typeof(SchemaText.Converter))] string Schema,
    IReadOnlyList<SchemaLink> References)
{
    public static SchemaText Of(SchemaView schema) => new(
        schema.Id, schema.Type, schema.Text,
        [.. schema.References.Select(each => new SchemaLink(each.Name, each.Subject, each.Version))]);

    internal sealed class Converter : JsonConverter<string>
    {
        public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetString();

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            LongJsonText.Write(writer, value);
    }
}

internal sealed record SchemaLink(string Name, string Subject, int Version);

internal sealed record SchemaUses(SchemaText Schema, IReadOnlyList<SchemaUse> Versions);

internal sealed record SchemaUse(string Subject, int Version, bool Deleted);
