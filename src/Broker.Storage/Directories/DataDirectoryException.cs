namespace Broker.Storage;

/// <summary>This broker cannot use the data directory. The message gives the cause and the remedy.</summary>
internal sealed class DataDirectoryException(string message, Exception? inner = null)
    : StorageException(message, inner);
