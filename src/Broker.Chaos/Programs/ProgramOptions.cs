using Broker.Client;

namespace Broker.Chaos.Programs;

/// <summary>The program under test, and how to check it.</summary>
/// <param name="Command">The program and its arguments.</param>
internal sealed record ProgramOptions(IReadOnlyList<string> Command)
{
    public int Instances { get; init; } = 1;

    /// <summary>Null if only the program's exit code is checked.</summary>
    public Pipeline? Pipeline { get; init; }

    /// <summary>More topics to create before the program starts.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>Applies the user's setup file, and prints its plan. Null without one.</summary>
    public Func<BrokerClient, Action<string>, CancellationToken, Task>? Setup { get; init; }

    public int Partitions { get; init; } = 3;

    /// <summary>How long the program may produce nothing new while records are waiting.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Whether it is a failure if the program is still running at the end.</summary>
    public bool MustExit { get; init; }

    /// <summary>Whether the user has chosen no faults, so that those that do not apply are skipped.</summary>
    public bool HasDefaultFaults { get; init; }

    public bool HasAimedFaults { get; init; }

    /// <summary>Whether the faults include <see cref="Aimed.CrashBeforeFirstCommit"/>.</summary>
    public bool CrashesAtStart { get; init; }

    /// <summary>
    /// Whether the run ends the sessions and transactions of an exited instance instead of waiting for their timeouts,
    /// and limits the program's backlog. Delays are then shorter than in production.
    /// </summary>
    public bool IsAccelerated { get; init; }
}
