using System.Collections.Immutable;
using Broker.Metadata;

namespace Broker.Server.Health;

/// <summary>
/// The checks that one broker's components contribute to cluster health and metrics. A check returns a message while
/// its condition holds, and otherwise null. Its functions run on any thread, and must not block or touch the disk.
/// Several checks may share a kind.
/// </summary>
internal sealed class HealthConditions
{
    /// <summary>These bound a report to a peer. It has more resources than are shown, as ACLs may hide some.</summary>
    private const int MaxResources = 100, MaxTextLength = 500;

    private ImmutableList<Check> _checks = [];

    /// <summary>Lists the resources of a condition that holds, the most important first.</summary>
    public delegate IEnumerable<Affected> ResourceFinder(ClusterImage image, string message);

    public IEnumerable<(string Kind, Severity Severity)> Kinds =>
        _checks.Select(check => (check.Kind, check.Severity)).Distinct();

    public IEnumerable<string> KindsWithoutResources =>
        _checks.Where(check => check.Find is null).Select(check => check.Kind).Distinct();

    /// <summary>
    /// Adds a condition of particular resources. Its message names no topic or group, unless
    /// <see cref="Affected.MentionedTopics"/> finds it.
    /// </summary>
    public void Add(string kind, Severity severity, Func<string?> check, ResourceFinder find) =>
        Add(new Check(kind, severity, check, find));

    /// <summary>Adds a condition of this broker as a whole, or of the services that it uses.</summary>
    public void AddOwn(string kind, Severity severity, Func<string?> check) =>
        Add(new Check(kind, severity, check, null));

    /// <param name="image">Null omits the resources, which metrics do not need.</param>
    public IReadOnlyList<HealthCondition> Current(ClusterImage? image = null) =>
    [
        .. from check in _checks
           let message = check.Read()
           where message is not null
           select WithResources(
               new(check.Kind, check.Severity, message), image is null ? null : check.Find?.Invoke(image, message)),
    ];

    private static HealthCondition WithResources(HealthCondition condition, IEnumerable<Affected>? found)
    {
        Affected[] all = [.. (found ?? []).DistinctBy(each => (each.ToResource(), each.Note))];
        Affected[] first =
        [
            .. all.Where(each => each.Name.Length <= MaxTextLength).Take(MaxResources).Select(each =>
                each.Note?.Length > MaxTextLength ? each with { Note = $"{each.Note[..MaxTextLength]}..." } : each),
        ];
        return all is [] ? condition : condition with { Resources = first, Omitted = all.Length - first.Length };
    }

    private void Add(Check check) => ImmutableInterlocked.Update(ref _checks, checks => checks.Add(check));

    private sealed record Check(string Kind, Severity Severity, Func<string?> Read, ResourceFinder? Find);
}
