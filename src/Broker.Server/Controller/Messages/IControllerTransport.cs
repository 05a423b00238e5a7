using Broker.Model;

namespace Broker.Server.Controller.Messages;

/// <summary>Carries a request to another broker's controller.</summary>
internal interface IControllerTransport
{
    /// <summary>Returns null if the broker was unreachable or timed out. The outcome is then unknown.</summary>
    ValueTask<ControllerReply?> CallAsync(
        BrokerId broker, ControllerRequest request, TimeSpan patience, CancellationToken cancellation);
}
