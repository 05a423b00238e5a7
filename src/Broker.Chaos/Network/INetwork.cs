namespace Broker.Chaos.Network;

/// <summary>Carries the brokers' traffic, so that faults can break it.</summary>
internal interface INetwork : IAsyncDisposable
{
    /// <summary>Half of the round trip up to which availability is promised.</summary>
    static readonly TimeSpan LinkDelay = TimeSpan.FromMilliseconds(75);

    NodeAddresses AddressesOf(int node);

    /// <summary>The prefix of a broker's command that starts it in this network.</summary>
    IReadOnlyList<string> Enter(int node);

    /// <summary>Called with the process id whenever a broker starts.</summary>
    void OnStarted(int node, int process)
    {
    }

    /// <summary>From now on, exactly these links have the fault. Calls must not overlap.</summary>
    Task CutAsync(IReadOnlyCollection<Link> links, LinkFault fault = LinkFault.Drop);

    /// <summary>The traffic on these links that the fault has affected since the network was created.</summary>
    Task<LinkCounts> CountAsync(IReadOnlyCollection<Link> links, LinkFault fault);
}
