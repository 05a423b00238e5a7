namespace Broker.Chaos.Histories;

/// <summary>A change of one account, as a value: no two are the same, and each tells how much it is.</summary>
/// <param name="Serial">Unique among all entries of all accounts, from 0.</param>
/// <param name="Amount">More or less than before, by less than <see cref="Limit"/>.</param>
internal readonly record struct LedgerEntry(long Serial, int Amount)
{
    /// <summary>What an amount stays under.</summary>
    public const int Limit = 1000;

    private const int Span = 2 * Limit;

    public long ToValue() => Serial * Span + Amount + Limit;

    public static LedgerEntry FromValue(long value) => new(value / Span, (int)(value % Span) - Limit);
}
