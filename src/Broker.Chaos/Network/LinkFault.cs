namespace Broker.Chaos.Network;

/// <summary>What is wrong with a directed link between two brokers.</summary>
internal enum LinkFault
{
    /// <summary>Every packet from one broker to the other is dropped.</summary>
    Drop,

    /// <summary>One broker cannot reach the other's peer port. Connections that the other one opens work.</summary>
    Dial,

    /// <summary>The connections that one broker has opened to the other are reset, and new ones open slowly.</summary>
    SlowDial,

    /// <summary>Everything from one broker to the other arrives <see cref="INetwork.LinkDelay"/> late.</summary>
    Delay,
}
