namespace Broker.Storage;

/// <summary>Translates .NET's I/O exceptions into <see cref="StorageException"/> and its subclasses.</summary>
internal static class PosixErrors
{
    // An IOException's HResult is the bare errno on Unix, and wraps the Win32 error code on Windows.
    private const int BsdWouldBlock = 35;
    private const int BsdQuotaExceeded = 69;
    private const int WindowsAccessDenied = unchecked((int)0x80070005);
    private const int WindowsSharingViolation = unchecked((int)0x80070020);
    private const int WindowsHandleDiskFull = unchecked((int)0x80070027);
    private const int WindowsDiskFull = unchecked((int)0x80070070);
    private const int WindowsDirectoryNotEmpty = unchecked((int)0x80070091);

    public static bool IsLocked(IOException error) =>
        error.HResult == WindowsSharingViolation
        || error.HResult == (OperatingSystem.IsLinux() ? Libc.WouldBlock : BsdWouldBlock);

    /// <summary>Whether Windows may have refused only because a file is still open.</summary>
    public static bool IsInUse(Exception? error) => OperatingSystem.IsWindows()
        && error?.HResult is WindowsAccessDenied or WindowsSharingViolation or WindowsDirectoryNotEmpty;

    public static bool IsIo(Exception error) =>
        error is (IOException or UnauthorizedAccessException) and not StorageException;

    public static StorageException Translate(Exception error, string verb, string path)
    {
        string message = $"could not {verb} {path}: {error.Message}";
        bool isFull = error.HResult is Libc.NoSpace or WindowsDiskFull or WindowsHandleDiskFull
            || error.HResult == (OperatingSystem.IsLinux() ? Libc.QuotaExceeded : BsdQuotaExceeded);
        return isFull
            ? new StorageFullException(message, error)
            : new StorageException(message, error);
    }
}
