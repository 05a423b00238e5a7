using Broker.Client.SchemaRegistry;
using Broker.Schemas;

namespace Broker.Cli.Commands.Subjects;

/// <summary>The changes that make a target registry contain a source, and the conflicts that prevent them.</summary>
internal sealed class ImportPlan
{
    private readonly RegistrySnapshot _source;
    private readonly RegistrySnapshot _target;
    private readonly Dictionary<int, StoredVersion> _targetIds = [];

    public ImportPlan(RegistrySnapshot source, RegistrySnapshot target)
    {
        (_source, _target) = (source, target);
        foreach (StoredVersion version in Sorted(target))
            _targetIds.TryAdd(version.Entry.Id, version);
        foreach (StoredVersion version in InReferenceOrder())
            Add(version);

        // A version cannot be deleted while a live one refers to it.
        Deletions.Reverse();
        if (source.Level is { } global && global != target.Level)
            Levels.Add((null, global));
        foreach (var (subject, level) in source.Levels.OrderBy(e => e.Key, StringComparer.Ordinal))
        {
            if (!target.Levels.TryGetValue(subject, out CompatibilityLevel current) || current != level)
                Levels.Add((subject, level));
        }

        IEnumerable<string> changed = Additions.Concat(Deletions).Select(each => each.Entry.Subject)
            .Union(Levels.Select(each => each.Subject).OfType<string>());
        foreach (string subject in changed)
        {
            if (target.Modes.GetValueOrDefault(subject, RegistryMode.Import) != RegistryMode.Import)
            {
                Conflicts.Add($"{subject}: it has its own mode in the target; "
                    + $"run `broker schema configure {subject} --mode default`");
            }
        }
    }

    /// <summary>Each after the versions that it refers to.</summary>
    public List<StoredVersion> Additions { get; } = [];

    public List<StoredVersion> Deletions { get; } = [];

    /// <summary>A null subject stands for the whole registry.</summary>
    public List<(string? Subject, CompatibilityLevel Level)> Levels { get; } = [];

    public List<string> Conflicts { get; } = [];

    /// <summary>The number of versions that the target already has.</summary>
    public int Present { get; private set; }

    public bool HasChanges => Additions.Count + Deletions.Count + Levels.Count > 0;

    private static IEnumerable<StoredVersion> Sorted(RegistrySnapshot registry) => registry.Versions.Values
        .OrderBy(each => each.Entry.Subject, StringComparer.Ordinal).ThenBy(each => each.Entry.Version);

    // Depth first, without recursion: the source decides how long a chain of references is.
    private IEnumerable<StoredVersion> InReferenceOrder()
    {
        HashSet<SubjectVersion> seen = [];
        Stack<(StoredVersion Version, bool IsReady)> pending = new(Sorted(_source).Reverse().Select(v => (v, false)));
        while (pending.TryPop(out (StoredVersion Version, bool IsReady) next))
        {
            if (next.IsReady)
            {
                yield return next.Version;
            }
            else if (seen.Add(next.Version.Key))
            {
                pending.Push((next.Version, true));
                IReadOnlyList<SchemaReference> references = next.Version.Entry.Schema.References;
                foreach (StoredVersion used in references.Select(_source.Find).OfType<StoredVersion>())
                    pending.Push((used, false));
            }
        }
    }

    private void Add(StoredVersion version)
    {
        StoredVersion? existing = _target.Versions.GetValueOrDefault(version.Key);
        if (ConflictOf(version.Entry, existing) is { } conflict)
        {
            Conflicts.Add($"{version}: {conflict}");
            return;
        }

        if (existing is null)
            Additions.Add(version);
        else
            Present++;

        // A version that was deleted only in the target stays deleted.
        if (version.IsDeleted && existing is not { IsDeleted: true })
            Deletions.Add(version);
    }

    private string? ConflictOf(RegisteredSchema wanted, StoredVersion? existing)
    {
        if (existing is not null && existing.Entry.Id != wanted.Id)
            return $"it has id {wanted.Id} in the source, but id {existing.Entry.Id} in the target";
        if (wanted.RuleSet is not null)
            return "it has a rule set, which is not supported";
        if (wanted.Subject.StartsWith(":.", StringComparison.Ordinal))
            return "it is in a schema context, which is not supported";
        if (wanted.Schema.References.FirstOrDefault(each => _source.Find(each) is null) is { } missing)
            return $"it refers to {missing.Subject} version {missing.Version}, which the source does not list";
        try
        {
            if (_targetIds.GetValueOrDefault(wanted.Id) is { } owner)
            {
                return IsSame(wanted.Schema, owner.Entry.Schema)
                    ? null
                    : $"id {wanted.Id} is another schema in the target ({owner})";
            }

            _source.Parse(wanted.Schema);
            return null;
        }
        catch (SchemaException e)
        {
            return $"the schema is invalid: {e.Message}";
        }
    }

    // Registries lay out the same schema differently.
    private bool IsSame(SchemaDefinition wanted, SchemaDefinition found) =>
        wanted.Type == found.Type && wanted.References.ToHashSet().SetEquals(found.References)
        && (wanted.Text == found.Text || _source.Parse(wanted).Normalized == _target.Parse(found).Normalized);
}
