using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>A voter of the initial configuration, and the incarnation with which it took part.</summary>
internal readonly record struct InitialVoter(BrokerId Broker, Incarnation Incarnation);
