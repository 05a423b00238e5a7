using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup;

/// <summary>Compares a resource of the cluster with its declaration. Pure.</summary>
internal static class Comparison
{
    /// <summary>An update has no differences if the two are equal.</summary>
    public static Change Of(ResourceKind kind, Resource? current, Resource? wanted)
    {
        (Resource before, Resource declared) = (current ?? new(""), wanted ?? new(""));
        Resource after = before.Copy();
        string[] keys =
            [.. kind.Fields.Select(field => field.Key).Union(declared.Values.Keys).Union(before.Values.Keys)];
        foreach (string key in keys)
            after[key] = Target(kind.FindField(key)!.Role, key, before, declared[key]);

        return new(kind, current, wanted)
        {
            Differences =
            [
                .. from key in keys
                   where before[key] != after[key]
                   select new Difference(key, before[key], after[key]),
            ],
        };
    }

    /// <summary>Moves restrictive differences to a change at a later stage, and the others to the first.</summary>
    public static void SplitRestrictions(List<Change> changes, Func<Difference, bool> restricts)
    {
        foreach (Change change in changes.ToArray())
        {
            List<Difference> late = [.. change.Differences.Where(restricts)];
            bool isLate = late.Count == change.Differences.Count || change.Current is null;
            change.Stage = isLate ? Stage.Restrictions : Stage.Preparations;
            if (isLate || change.Differences.RemoveAll(late.Contains) == 0)
                continue;
            changes.Add(
                new(change.Kind, change.Current, change.Wanted) { Stage = Stage.Restrictions, Differences = late });
        }
    }

    private static string? Target(FieldRole role, string key, Resource current, string? declared) => role switch
    {
        FieldRole.Optional => declared ?? current[key],
        not FieldRole.Value => current[key],
        _ when !current.Presets.ContainsKey(key) => declared,

        // A resource from before a preset existed keeps its behavior.
        _ when current[key] is null => declared == current.Effective(key) ? null : declared,
        _ => declared ?? current.Presets[key],
    };
}
