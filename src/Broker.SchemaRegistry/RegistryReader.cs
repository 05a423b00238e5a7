using Broker.Schemas;
using Broker.Server.Routing.Schemas;
using Broker.Server.Security;

namespace Broker.SchemaRegistry;

/// <summary>Serves the reads of other extensions, such as the HTTP API.</summary>
internal sealed class RegistryReader(RegistryService service) : ISchemaReader<ParsedSchema>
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

    private static Deleted Filter(bool withDeleted) => withDeleted ? Deleted.Include : Deleted.Exclude;

    private static SchemaView ViewOf(SchemaInfo schema) => new(
        schema.Id, schema.Format.Name(), schema.Text,
        schema.References.Select(each => (each.Name, each.Subject, each.Version)));
}
