using Broker.Model;

namespace Broker.Storage;

/// <summary>The state after applying the entry at (Index, Term). Its bytes are opaque to Storage.</summary>
internal sealed record LogCheckpoint(LogIndex Index, Term Term, ReadOnlyMemory<byte> State);
