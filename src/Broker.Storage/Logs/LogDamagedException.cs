namespace Broker.Storage;

/// <summary>A write or a compaction had to read the log and found corruption. Nothing was written.</summary>
internal sealed class LogDamagedException(LogDamage damage) : StorageException(damage.ToString())
{
    public LogDamage Damage => damage;
}
