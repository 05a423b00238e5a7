namespace Broker.Storage;

/// <summary>
/// A flush failed, so the content on disk is unknown. A second flush would still report success, because the kernel
/// marks the pages as clean. The broker must stop: never catch this and continue.
/// </summary>
internal sealed class FlushFailedException : StorageException
{
    public FlushFailedException(string message, Exception? inner = null) : base(message, inner)
    {
    }
}
