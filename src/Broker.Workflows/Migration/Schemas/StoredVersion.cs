using Broker.Client.SchemaRegistry;

namespace Broker.Workflows.Migration.Schemas;

/// <summary>A version of a subject, and whether it is soft-deleted.</summary>
internal sealed record StoredVersion(RegisteredSchema Entry, bool IsDeleted)
{
    public SubjectVersion Key => new(Entry.Subject, Entry.Version);

    public static async Task<List<StoredVersion>> ReadAsync(
        ISchemaRegistryClient registry, string subject, bool includeDeleted, CancellationToken token)
    {
        // In this order, so that a version that is registered meanwhile does not look deleted.
        IReadOnlyList<int> all = await registry.ListVersionsAsync(subject, includeDeleted, token);
        HashSet<int> live = [.. includeDeleted ? await ListLiveAsync(registry, subject, token) : all];
        List<StoredVersion> versions = [];
        foreach (int version in all.Order())
            versions.Add(new(await registry.GetVersionAsync(subject, version, true, token), !live.Contains(version)));
        return versions;
    }

    /// <summary>Empty if the subject does not exist or is deleted.</summary>
    public static async Task<IReadOnlyList<int>> ListLiveAsync(
        ISchemaRegistryClient registry, string subject, CancellationToken token)
    {
        try
        {
            return await registry.ListVersionsAsync(subject, token: token);
        }
        catch (SchemaRegistryException e) when (e.ErrorCode == SchemaErrorCodes.SubjectNotFound)
        {
            return [];
        }
    }

    public override string ToString() => $"{Entry.Subject} version {Entry.Version}";
}
