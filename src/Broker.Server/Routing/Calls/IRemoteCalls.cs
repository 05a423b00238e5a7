using Broker.Metadata;
using Broker.Server.Routing.Operations;

namespace Broker.Server.Routing.Calls;

/// <summary>A transport for routed calls to other brokers. Thread-safe.</summary>
internal interface IRemoteCalls
{
    /// <summary>Always returns a result, with an error if the broker did not respond.</summary>
    Task<RoutedResult> CallAsync(BrokerRegistration broker, RoutedCall call);
}
