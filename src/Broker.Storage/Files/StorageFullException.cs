namespace Broker.Storage;

/// <summary>The file system is full, or the quota is exceeded.</summary>
internal sealed class StorageFullException : StorageException
{
    public StorageFullException(string message, Exception? inner = null) : base(message, inner)
    {
    }
}
