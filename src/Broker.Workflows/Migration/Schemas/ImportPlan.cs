using Broker.Client.SchemaRegistry;
using Broker.Model;
using Broker.Schemas;

namespace Broker.Workflows.Migration.Schemas;

/// <summary>The changes that make a target registry contain a source, and the conflicts that prevent them.</summary>
internal sealed class ImportPlan
{
    private const int IdGap = 1_000_000;

    /// <summary>The registry does not continue after imported ids above two billion.</summary>
    private const int MaxReservedId = 2_000_000_000;

    /// <summary>The settings that are copied besides the level, with their values. The first is the default.</summary>
    private static readonly Dictionary<string, string[]> Copied = new()
    {
        ["normalize"] = ["false", "true"],
        ["validateFields"] = ["false", "true"],
        ["compatibilityPolicy"] = ["STRICT", "LENIENT"],
    };

    private readonly RegistrySnapshot _source;
    private readonly RegistrySnapshot _target;
    private readonly Dictionary<int, StoredVersion> _targetIds = [];
    private readonly HashSet<SubjectVersion> _skipped = [];

    /// <summary>The subjects whose own mode in the target prevents a change.</summary>
    private readonly SortedSet<string> _locked = new(StringComparer.Ordinal);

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
            bool differs = !target.Levels.TryGetValue(subject, out CompatibilityLevel current) || current != level;
            if (differs && MayChange(subject))
                Levels.Add((subject, level));
        }

        foreach (var ((subject, name), value) in source.Settings
            .OrderBy(e => e.Key.Subject, StringComparer.Ordinal).ThenBy(e => e.Key.Name, StringComparer.Ordinal))
        {
            AddSetting(subject, name, value);
        }

        Warnings.AddRange(source.Aliases.Where(e => !source.Settings.ContainsKey((e.Name, "alias"))).Select(e =>
            $"{e.Name}: it is an alias of {e.Subject}, and aliases are not supported; "
            + $"configure its clients to use {e.Subject}"));
        if (source.ListingFailure is { } failure)
            Warnings.Add($"the source's aliases and the ids of unread subjects are unknown: {failure}");

        Conflicts.AddRange(_locked.Select(subject => $"{subject}: it has its own mode in the target; run "
            + $"`{Shell.Command($"broker schema configure {subject} --mode default")}`"));
        Conflicts.AddRange(
            source.Unreadable.Select(e => $"{e.Key}: it cannot be read: {e.Value}").Order(StringComparer.Ordinal));
    }

    /// <summary>Each after the versions that it refers to.</summary>
    public List<StoredVersion> Additions { get; } = [];

    public List<StoredVersion> Deletions { get; } = [];

    /// <summary>A null subject stands for the whole registry.</summary>
    public List<(string? Subject, CompatibilityLevel Level)> Levels { get; } = [];

    public List<(string? Subject, string Name, string Value)> Settings { get; } = [];

    /// <summary>The other lists leave out whatever has a conflict, or depends on one.</summary>
    public List<string> Conflicts { get; } = [];

    /// <summary>What the target will lack although the import succeeds.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>The versions of the source that the target has too, and that neither has deleted.</summary>
    public List<StoredVersion> Shared { get; } = [];

    /// <summary>
    /// The id after which the target must continue, or null if it cannot assign the id of a schema that is not copied.
    /// The gap covers subjects that were not listed, and what the source registers until the next import.
    /// </summary>
    public int? IdToReserve
    {
        get
        {
            bool hasUnread = !_source.LeftOut.Concat(_source.Unreadable.Keys).All(IsInContext);
            int used = Highest(Additions.Select(each => each.Entry.Id).Concat(_targetIds.Keys));
            int known = Highest(_source.Versions.Values.Select(each => (each.Entry.Subject, each.Entry.Id))
                .Concat(_source.Listed.Where(_ => hasUnread).Select(each => (each.Subject, each.Id)))
                .Where(each => !IsInContext(each.Subject)).Select(each => each.Id));
            int reserved = Math.Min(((known / IdGap) + 2) * IdGap, MaxReservedId);

            // An interrupted reservation is repeated, which deletes its placeholder.
            return used < (hasUnread ? reserved : known)
                ? reserved
                : _target.Versions.GetValueOrDefault(new(ImportWriter.Placeholder, 1))?.Entry.Id;

            static int Highest(IEnumerable<int> ids) => ids.Where(id => id <= MaxReservedId).DefaultIfEmpty().Max();
        }
    }

    /// <summary>The number of versions that the target already has.</summary>
    public int Present { get; private set; }

    public bool HasChanges => Additions.Count + Deletions.Count + Levels.Count + Settings.Count > 0
        || IdToReserve is not null;

    public IEnumerable<string> Changes =>
    [
        .. Additions.Select(each => $"import {each}, id {each.Entry.Id}"),
        .. Deletions.Select(each => $"soft-delete {each}"),
        .. Levels.Select(each => $"set {NameOf(each.Subject)} to {SchemaDefinitions.NameOf(each.Level)}"),
        .. Settings.Select(each => $"set {each.Name} of {NameOf(each.Subject)} to {each.Value}"),
    ];

    public static string NameOf(string? subject) => subject ?? "the registry";

    private static bool IsInContext(string subject) => subject.StartsWith(":.", StringComparison.Ordinal);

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
        string? conflict = ConflictOf(version.Entry, existing);
        if (conflict is not null)
            Conflicts.Add($"{version}: {conflict}");
        if (conflict is not null || (existing is null && !MayChange(version.Entry.Subject)))
        {
            _skipped.Add(version.Key);
            return;
        }

        if (!version.IsDeleted && existing is { IsDeleted: false })
            Shared.Add(version);
        if (existing is null)
            Additions.Add(version);
        else
            Present++;

        if (version.IsDeleted && existing is not { IsDeleted: true } && MayChange(version.Entry.Subject))
            Deletions.Add(version);
        else if (!version.IsDeleted && existing is { IsDeleted: true })
            Warnings.Add($"{version}: it was deleted in the target, and stays deleted");
    }

    private void AddSetting(string? subject, string name, string value)
    {
        if (name is "compatibilityLevel" or "compatibility")
            return;
        string[] values = Copied.GetValueOrDefault(name, []);
        if (Array.Find(values, each => each.Equals(value, StringComparison.OrdinalIgnoreCase)) is not { } wanted)
        {
            Warnings.Add($"{NameOf(subject)}: the setting {name}={value} is not supported, and is not copied");
            return;
        }

        // A subject's config shows what it inherits too, so it is set again whenever the registry's changes.
        string current = _target.Settings.GetValueOrDefault((subject, name))
            ?? _target.Settings.GetValueOrDefault((null, name), values[0]);
        if ((current != wanted || Settings.Exists(e => e.Subject is null && e.Name == name)) && MayChange(subject))
            Settings.Add((subject, name, wanted));
    }

    private bool MayChange(string? subject)
    {
        if (subject is null || _target.Modes.GetValueOrDefault(subject, RegistryMode.Import) == RegistryMode.Import)
            return subject is null || !IsInContext(subject);
        _locked.Add(subject);
        return false;
    }

    private string? ConflictOf(RegisteredSchema wanted, StoredVersion? existing)
    {
        if (existing is not null && existing.Entry.Id != wanted.Id)
            return $"it has id {wanted.Id} in the source, but id {existing.Entry.Id} in the target";
        if (wanted.RuleSet is not null)
            return "it has a rule set, which is not supported";
        if (IsInContext(wanted.Subject))
            return "it is in a schema context, which is not supported";
        if (wanted.Schema.References.FirstOrDefault(each => _source.Find(each) is null) is { } missing)
            return $"it refers to {missing.Subject} version {missing.Version}, which is missing or excluded";
        if (wanted.Schema.References.FirstOrDefault(each => _skipped.Contains(_source.Find(each)!.Key)) is { } skipped)
            return $"it refers to {skipped.Subject} version {skipped.Version}, which cannot be imported";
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
