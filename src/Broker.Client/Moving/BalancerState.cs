namespace Broker.Client.Moving;

/// <summary>What the balancer is doing.</summary>
internal enum BalancerState
{
    /// <summary>Switched off, which is the default of a cluster that began before release 1.0.0.</summary>
    Disabled,

    /// <summary>It starts no moves. Running ones finish.</summary>
    Paused,

    /// <summary>No move would improve the cluster.</summary>
    Balanced,

    /// <summary>It waits for <c>balancer.delay.ms</c>, or for a broker that is down or in maintenance.</summary>
    Waiting,

    /// <summary>Replicas are being moved.</summary>
    Moving,

    /// <summary>A problem needs an operator. Other moves continue.</summary>
    Stuck,
}
