using Broker.Storage;

namespace Broker.MetadataQuorum;

/// <summary>This broker's copy of the metadata log is corrupt or incomplete.</summary>
internal sealed class MetadataLogDamagedException(string message, Exception? inner = null)
    : StorageException(message, inner);
