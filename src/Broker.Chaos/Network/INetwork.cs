namespace Broker.Chaos.Network;

/// <summary>What the brokers' traffic goes through, so that it can be broken.</summary>
internal interface INetwork : IAsyncDisposable
{
    NodeAddresses AddressesOf(int node);

    /// <summary>
    /// What to put before the command that starts a broker, so that it has this network and no other.
    /// </summary>
    IReadOnlyList<string> Enter(int node);

    /// <summary>Called with the process id whenever a broker starts.</summary>
    void OnStarted(int node, int process)
    {
    }

    /// <summary>From now on nothing passes over exactly these links.</summary>
    Task CutAsync(IReadOnlyCollection<Link> links);
}
