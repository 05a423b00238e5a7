using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>A follower or learner, as its leader sees it.</summary>
/// <param name="State">probe, replicate or stranded.</param>
/// <param name="EndOffset">-1 if it is unknown.</param>
/// <param name="HeardMs">The time since its last response; null if it has not responded in this term.</param>
internal sealed record FollowerReport(
    BrokerId Broker, string State, long Match, long EndOffset, long? HeardMs, bool IsInSync, bool Abstains);
