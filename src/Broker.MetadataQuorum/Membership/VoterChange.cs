using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>A request to add or remove one voter.</summary>
internal readonly record struct VoterChange(bool Adds, BrokerId Broker);
