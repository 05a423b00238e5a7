using Broker.Model;

namespace Broker.Client.Voters;

/// <summary>One broker's replica of the metadata log.</summary>
/// <param name="Broker">The broker's id.</param>
/// <param name="LogEnd">The index of its last entry, or -1 if it does not respond or has lost its log.</param>
internal sealed record QuorumReplica(BrokerId Broker, long LogEnd);
