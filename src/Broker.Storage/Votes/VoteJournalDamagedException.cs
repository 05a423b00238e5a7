namespace Broker.Storage;

/// <summary>
/// The vote journal is missing or corrupt. The broker may have voted for any candidate, so it must not vote or
/// acknowledge again under its old incarnation.
/// </summary>
internal sealed class VoteJournalDamagedException(string message) : StorageException(message);
