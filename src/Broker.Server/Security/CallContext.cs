using Broker.Model;
using Broker.Server.Budgets;

namespace Broker.Server.Security;

/// <summary>The caller of a service, whichever protocol it uses.</summary>
/// <param name="Address">The client's IP address, without the port.</param>
/// <param name="ClientId">Chosen by the client and not authenticated; empty if it sent none.</param>
/// <param name="Listener">The listener whose broker addresses the client can reach.</param>
/// <param name="Cancellation">Cancelled when the caller no longer waits for the result.</param>
internal readonly record struct CallContext(
    Principal Principal, string Address, string ClientId, string Listener, CancellationToken Cancellation)
{
    /// <summary>How long the call may wait for a quorum.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The routing layer has authorized the call, so services do not check it again.</summary>
    public bool IsAuthorized { get; init; }

    /// <summary>What the call configures later runs with the broker's permissions. Not sent to other brokers.</summary>
    public bool ActsAsBroker { get; init; }

    /// <summary>The caller can retry, so partition changes beyond its quota are refused. Not sent to brokers.</summary>
    public bool RefusesOverQuota { get; init; }

    public BudgetClient Client => new(ClientId, Principal.Name, Address);

    /// <summary>For a broker's own background work, which needs no ACLs.</summary>
    public static CallContext OfBroker(BrokerId broker, CancellationToken stop) =>
        new(new Principal($"broker-{broker}"), "", "", "", stop) { IsAuthorized = true };
}
