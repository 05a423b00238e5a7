using System.Collections.Immutable;

namespace Broker.Server.Health;

internal enum Severity
{
    /// <summary>Needs attention, but leaves the cluster healthy and changes no exit code.</summary>
    Warning,

    /// <summary>Makes the cluster unhealthy.</summary>
    Failure,
}

/// <param name="Kind">A stable snake_case name, used as a JSON value, a metric label and in the runbooks.</param>
/// <param name="Severity">Whether the cluster still counts as healthy.</param>
/// <param name="Message">The cause and the remedy. Names no topic or group that the caller may not see.</param>
internal sealed record HealthCondition(string Kind, Severity Severity, string Message);

/// <summary>A sentence that names the subject of a condition, for the callers who may know it.</summary>
/// <param name="Topic">The caller must be able to see it. Null if Describe on the cluster is enough.</param>
internal sealed record HealthDetail(string Kind, string? Topic, string Text);

/// <summary>The checks that one broker's components contribute to cluster health and metrics.</summary>
internal sealed class HealthConditions
{
    private const int MaxDetails = 100;

    private ImmutableList<Check> _checks = [];
    private ImmutableList<Func<IEnumerable<HealthDetail>>> _details = [];

    public IEnumerable<(string Kind, Severity Severity)> Kinds =>
        _checks.Select(check => (check.Kind, check.Severity)).Distinct();

    /// <summary>
    /// Adds a check that returns a message while its condition holds, and otherwise null. It runs on any thread and
    /// must not block or touch the disk. Several checks may share a kind.
    /// </summary>
    public void Add(string kind, Severity severity, Func<string?> check) => Add(kind, severity, _ => check());

    /// <summary>Adds a check whose message may name the topics for which its argument returns true.</summary>
    public void Add(string kind, Severity severity, Func<Func<string, bool>, string?> check) =>
        ImmutableInterlocked.Update(ref _checks, checks => checks.Add(new Check(kind, severity, check)));

    /// <summary>Adds names that only this broker knows. The function has the rules of a check.</summary>
    public void AddDetails(Func<IEnumerable<HealthDetail>> details) =>
        ImmutableInterlocked.Update(ref _details, all => all.Add(details));

    public HealthDetail[] Details() => [.. _details.SelectMany(each => each().Take(MaxDetails))];

    /// <param name="canSeeTopic">Selects the topics that messages may name; by default, none.</param>
    public IReadOnlyList<HealthCondition> Current(Func<string, bool>? canSeeTopic = null) =>
    [
        .. from check in _checks
           let message = check.Read(canSeeTopic ?? (_ => false))
           where message is not null
           select new HealthCondition(check.Kind, check.Severity, message),
    ];

    private sealed record Check(string Kind, Severity Severity, Func<Func<string, bool>, string?> Read);
}
