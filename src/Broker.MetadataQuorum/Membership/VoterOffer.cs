using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>The leader's request that an observer prepare to become a voter.</summary>
/// <param name="Cluster">The leader's cluster. A broker of another cluster refuses.</param>
/// <param name="Leader">The leader that makes the offer.</param>
/// <param name="Term">The leader's term.</param>
/// <param name="Roll">The current voters.</param>
internal sealed record VoterOffer(ClusterId Cluster, BrokerId Leader, long Term, VoterList Roll);
