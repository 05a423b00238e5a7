using Broker.Chaos.Clients;

namespace Broker.Chaos.Workloads;

/// <summary>What clients do while the cluster is broken, and how everything is read back afterwards.</summary>
internal interface IWorkload
{
    string Name { get; }

    /// <summary>Why it can't be played with this library; null if it can.</summary>
    string? ReasonAgainst(IClientLibrary library) => null;

    /// <summary>Makes topics, and gives their partitions keys.</summary>
    Task PrepareAsync(Stage stage, CancellationToken token);

    /// <summary>
    /// One of the clients: goes on until the token is cancelled, then ends the operation that it is at.
    /// </summary>
    /// <param name="stage">What it plays on.</param>
    /// <param name="client">Its number, from 0.</param>
    /// <param name="until">The end of the time for clients, not of the program.</param>
    Task PlayAsync(Stage stage, int client, CancellationToken until);

    /// <summary>After all faults are healed: new clients look at all that is there.</summary>
    Task ReadBackAsync(Stage stage, CancellationToken token);
}
