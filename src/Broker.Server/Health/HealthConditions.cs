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

/// <summary>The checks that one broker's components contribute to cluster health and metrics.</summary>
internal sealed class HealthConditions
{
    private ImmutableList<Check> _checks = [];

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
