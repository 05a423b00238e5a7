using System.Collections.Concurrent;
using Broker.Cli.Input;
using Broker.Client.SchemaRegistry;
using Broker.Schemas;

namespace Broker.Cli.Commands.Subjects;

/// <summary>All that an import reads from a registry.</summary>
internal sealed record RegistrySnapshot(IReadOnlyDictionary<SubjectVersion, StoredVersion> Versions)
{
    private const int ParallelRequests = 8;

    public CompatibilityLevel? Level { get; init; }

    /// <summary>The levels of the subjects that have their own.</summary>
    public IReadOnlyDictionary<string, CompatibilityLevel> Levels { get; init; } =
        new Dictionary<string, CompatibilityLevel>();

    /// <summary>The modes of the subjects that have their own. Read only from the target.</summary>
    public IReadOnlyDictionary<string, RegistryMode> Modes { get; init; } = new Dictionary<string, RegistryMode>();

    /// <param name="source">For a target: a subject can have a mode or a level before it has a version.</param>
    public static async Task<RegistrySnapshot> ReadAsync(
        ISchemaRegistryClient registry, RegistrySnapshot? source, CancellationToken token)
    {
        ConcurrentDictionary<SubjectVersion, StoredVersion> versions = [];
        ConcurrentDictionary<string, CompatibilityLevel> levels = [];
        ConcurrentDictionary<string, RegistryMode> modes = [];
        ParallelOptions parallel = new() { MaxDegreeOfParallelism = ParallelRequests, CancellationToken = token };
        IReadOnlyList<string> subjects = await registry.ListSubjectsAsync(includeDeleted: true, token: token);
        await Parallel.ForEachAsync(subjects, parallel, async (subject, cancel) =>
        {
            foreach (StoredVersion version in await StoredVersion.ReadAsync(registry, subject, true, cancel))
                versions[version.Key] = version;
        });
        IEnumerable<string> imported = source?.Versions.Keys.Select(key => key.Subject).Distinct() ?? subjects;
        await Parallel.ForEachAsync(imported, parallel, async (subject, cancel) =>
        {
            if (await registry.GetCompatibilityAsync(subject, inherit: false, cancel) is { } level)
                levels[subject] = level;
            if (source is not null && await registry.GetModeAsync(subject, inherit: false, cancel) is { } mode)
                modes[subject] = mode;
        });
        CompatibilityLevel? global = await registry.GetCompatibilityAsync(token: token);
        return new(versions) { Level = global, Levels = levels, Modes = modes };
    }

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
