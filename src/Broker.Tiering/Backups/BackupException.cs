namespace Broker.Tiering.Backups;

/// <summary>A backup or a restore cannot proceed. The message gives the cause and the remedy.</summary>
internal sealed class BackupException(string message, Exception? inner = null) : IOException(message, inner)
{
    /// <summary>An object is missing or corrupt.</summary>
    public bool IsLoss { get; init; }
}
