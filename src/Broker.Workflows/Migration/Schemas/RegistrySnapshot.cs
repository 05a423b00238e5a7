using System.Collections.Concurrent;
using System.Net;
using Broker.Client.SchemaRegistry;
using Broker.Schemas;

namespace Broker.Workflows.Migration.Schemas;

/// <summary>All that an import reads from a registry.</summary>
internal sealed record RegistrySnapshot(IReadOnlyDictionary<SubjectVersion, StoredVersion> Versions)
{
    public const int ParallelRequests = 8;

    public CompatibilityLevel? Level { get; init; }

    /// <summary>The levels of the subjects that have their own.</summary>
    public IReadOnlyDictionary<string, CompatibilityLevel> Levels { get; init; } =
        new Dictionary<string, CompatibilityLevel>();

    /// <summary>The modes of the subjects that have their own. Read only from the target.</summary>
    public IReadOnlyDictionary<string, RegistryMode> Modes { get; init; } = new Dictionary<string, RegistryMode>();

    /// <summary>The configs of subjects, and under null that of the registry.</summary>
    public IReadOnlyDictionary<(string? Subject, string Name), string> Settings { get; init; } =
        new Dictionary<(string?, string), string>();

    /// <summary>The subjects that could not be read, with the cause.</summary>
    public IReadOnlyDictionary<string, string> Unreadable { get; init; } = new Dictionary<string, string>();

    /// <summary>The subjects outside the scope.</summary>
    public IReadOnlyList<string> LeftOut { get; init; } = [];

    /// <summary>The versions of a source, also those outside the scope.</summary>
    public IReadOnlyList<ListedVersion> Listed { get; init; } = [];

    /// <summary>Why the source did not list its versions and aliases, or null.</summary>
    public string? ListingFailure { get; init; }

    /// <summary>The aliases that are in the scope, or whose subjects were read.</summary>
    public IReadOnlyList<(string Name, string Subject)> Aliases { get; init; } = [];

    /// <summary>Reads the subjects in the scope, and those that they refer to.</summary>
    /// <param name="source">For a target: a subject can have a mode or a level before it has a version.</param>
    public static async Task<RegistrySnapshot> ReadAsync(
        ISchemaRegistryClient registry, RegistrySnapshot? source, ImportScope scope, CancellationToken token)
    {
        ConcurrentDictionary<SubjectVersion, StoredVersion> versions = [];
        ConcurrentDictionary<string, CompatibilityLevel> levels = [];
        ConcurrentDictionary<string, RegistryMode> modes = [];
        ConcurrentDictionary<(string?, string), string> settings = [];
        ConcurrentDictionary<string, string> unreadable = [];
        IReadOnlyList<string> subjects = await registry.ListSubjectsAsync(includeDeleted: true, token: token);
        var (listed, listingFailure) = source is null ? await TryListAsync(registry, token) : ([], null);
        (string Name, string Subject)[] aliases =
            [.. listed.SelectMany(each => each.Aliases.Select(name => (name, each.Subject))).Distinct()];
        string[] unlisted = [.. scope.Unlisted([.. subjects, .. aliases.Select(each => each.Name)])];
        foreach (string name in unlisted)
        {
            if (name.Length == 0 || name.Contains('*') || (await registry.GetConfigAsync(name, token)).Count == 0)
                throw new UsageException($"--subject {name}: the source has no such subject");
        }

        HashSet<string> unread = [.. subjects];
        IEnumerable<string> wanted = subjects.Where(scope.Includes);
        while (wanted.Where(subject => !scope.Excludes(subject) && unread.Remove(subject)).ToList() is [_, ..] due)
        {
            await ForEachAsync(due, async (subject, cancel) =>
            {
                foreach (StoredVersion version in await StoredVersion.ReadAsync(registry, subject, true, cancel))
                    versions[version.Key] = version;
            });
            wanted = versions.Values.SelectMany(each => each.Entry.Schema.References).Select(each => each.Subject);
        }

        IEnumerable<string> imported = (source?.Versions ?? versions).Keys.Select(key => key.Subject)
            .Union(source?.Settings.Keys.Select(key => key.Subject).OfType<string>() ?? unlisted);
        await ForEachAsync(imported, async (subject, cancel) =>
        {
            if (await ReadConfigAsync(subject, cancel) is { } level)
                levels[subject] = level;
            if (source is not null && await registry.GetModeAsync(subject, inherit: false, cancel) is { } mode)
                modes[subject] = mode;
        });
        return new(versions)
        {
            Level = await ReadConfigAsync(null, token),
            Levels = levels,
            Modes = modes,
            Settings = settings,
            Unreadable = unreadable,
            LeftOut = [.. subjects.Where(unread.Contains)],
            Listed = listed,
            ListingFailure = listingFailure,
            Aliases = [.. aliases.Where(each =>
                !scope.Excludes(each.Name) && (scope.Includes(each.Name) || !unread.Contains(each.Subject)))],
        };

        async Task<CompatibilityLevel?> ReadConfigAsync(string? subject, CancellationToken cancel)
        {
            IReadOnlyDictionary<string, string> config = await registry.GetConfigAsync(subject, cancel);
            foreach ((string name, string value) in config)
                settings[(subject, name)] = value;
            return config.Count == 0 ? null : await registry.GetCompatibilityAsync(subject, subject is null, cancel);
        }

        Task ForEachAsync(IEnumerable<string> names, Func<string, CancellationToken, Task> read) =>
            Concurrently.ForEachAsync(names, ParallelRequests, async subject =>
            {
                try
                {
                    await read(subject, token);
                }
                catch (Exception e) when (scope.SkipsConflicts && ConcernsOneSubject(e))
                {
                    unreadable[subject] = e.Message;
                }
            }, token);
    }

    // Not every registry has this route, or grants it to a principal that may read subjects.
    private static async Task<(IReadOnlyList<ListedVersion> Versions, string? Failure)> TryListAsync(
        ISchemaRegistryClient registry, CancellationToken token)
    {
        try
        {
            return (await registry.ListAllVersionsAsync(token), null);
        }
        catch (SchemaRegistryException e)
        {
            return ([], e.Message);
        }
    }

    /// <summary>False for an outage. A registry responds with 500 for a stored schema that it cannot parse.</summary>
    private static bool ConcernsOneSubject(Exception failure) => failure is ArgumentException
        or SchemaRegistryException { IsTransient: false }
        or SchemaRegistryException { StatusCode: HttpStatusCode.InternalServerError };

    /// <summary>Null if the registry does not list it.</summary>
    public StoredVersion? Find(SchemaReference reference) =>
        Versions.GetValueOrDefault(new SubjectVersion(reference.Subject, reference.Version));

    /// <exception cref="SchemaException">The schema is invalid, or one of its references is missing.</exception>
    public ParsedSchema Parse(SchemaDefinition schema)
    {
        OrderedDictionary<string, SchemaDefinition> references = [];
        Queue<SchemaReference> pending = new(schema.References);
        while (references.Count <= SchemaLimits.MaxReferences && pending.TryDequeue(out SchemaReference? next))
        {
            if (Find(next)?.Entry.Schema is not { } found || !references.TryAdd(next.Name, found))
                continue;
            foreach (SchemaReference reference in found.References)
                pending.Enqueue(reference);
        }

        return schema.Parse(references);
    }
}
