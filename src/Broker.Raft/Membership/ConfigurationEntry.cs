using Broker.Model;

namespace Broker.Raft;

/// <summary>A configuration and the index of the log entry from which it applies.</summary>
internal readonly record struct ConfigurationEntry(LogIndex Index, Configuration Configuration);
