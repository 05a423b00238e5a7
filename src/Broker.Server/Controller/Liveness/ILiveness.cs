using Broker.Model;

namespace Broker.Server.Controller.Liveness;

/// <summary>The current verdicts of the <see cref="FailureDetector"/>. Any thread, and cheap.</summary>
internal interface ILiveness
{
    OwnVerdict Own { get; }

    /// <summary>Also for this broker, as its peers would see it over working links.</summary>
    PeerVerdict Of(BrokerId broker);
}
