using Broker.Schemas;
using Broker.Server.Routing.Schemas;
using Broker.Server.Security;

namespace Broker.SchemaRegistry;

/// <summary>Serves other extensions, such as the HTTP API.</summary>
internal sealed class RegistryAdapter(RegistryService service) : ISchemaService<ParsedSchema>
{
    public Task<string[]> ListSubjectsAsync(CallContext call, bool withDeleted) =>
        service.ListSubjectsAsync(call, Filter(withDeleted));

    public Task<int[]> ListVersionsAsync(CallContext call, string subject, bool withDeleted) =>
        service.ListVersionsAsync(call, subject, Filter(withDeleted));

    public async Task<VersionView> GetVersionAsync(CallContext call, string subject, int? version, bool withDeleted)
    {
        VersionInfo found =
            await service.GetVersionAsync(call, subject, version ?? RegistryService.Latest, Filter(withDeleted));
        return new VersionView(found.IsDeleted, ViewOf(found.Schema));
    }

    public async Task<(string Compatibility, string Mode)> GetConfigAsync(CallContext call, string subject)
    {
        var config = await service.GetConfigAsync(call, subject, defaultToGlobal: true);
        return (config.Compatibility!.Value.Name(), config.Mode!.Value.Name());
    }

    public async Task<SchemaView> GetSchemaAsync(CallContext call, int id) =>
        ViewOf(await service.GetSchemaAsync(call, id));

    public async Task<IEnumerable<(string Subject, int Version, bool IsDeleted)>> ListUsesAsync(
        CallContext call, int id) =>
        from use in await service.ListUsesAsync(call, id, Deleted.Include)
        select (use.Subject, use.Version, use.IsDeleted);

    public ValueTask<ParsedSchema> GetParsedAsync(CallContext call, int id) => service.GetParsedAsync(call, id);

    public async Task<(int Version, int Id)> RegisterAsync(CallContext call, string subject, SchemaView schema)
    {
        VersionInfo registered = await service.RegisterAsync(call, subject, RequestOf(schema));
        return (registered.Version, registered.Schema.Id);
    }

    public async Task<(int? Existing, string[] Conflicts)> PreviewAsync(
        CallContext call, string subject, SchemaView schema)
    {
        var (existing, conflicts) = await service.PreviewAsync(call, subject, RequestOf(schema));
        return (existing, [.. conflicts.Select(conflict => conflict.ToString())]);
    }

    private static SchemaRequest RequestOf(SchemaView schema) => SchemaFormats.TryParse(schema.Type, out var format)
        ? new(format, schema.Text)
        {
            References = [.. schema.References.Select(one => new ReferenceInfo(one.Name, one.Subject, one.Version))],
        }
        : throw new RegistryException(RegistryException.InvalidSchema, "'type' must be AVRO, PROTOBUF or JSON.");

    private static Deleted Filter(bool withDeleted) => withDeleted ? Deleted.Include : Deleted.Exclude;

    private static SchemaView ViewOf(SchemaInfo schema) => new(
        schema.Id, schema.Format.Name(), schema.Text,
        schema.References.Select(each => (each.Name, each.Subject, each.Version)));
}
