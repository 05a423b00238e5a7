using System.Collections.Immutable;
using Broker.Chaos.Histories;
using Broker.Model;

namespace Broker.Chaos.Workloads.Transactions;

/// <summary>Accounts, each of them a partition, and what is written to them. Any thread.</summary>
internal sealed class Ledger(ImmutableArray<TopicPartition> accounts)
{
    private long _lastSerial;

    public ImmutableArray<int> Keys(KeyTable keys) => [.. accounts.Select(keys.KeyOf)];

    /// <summary>The two entries that carry out a request, for the keys of their accounts.</summary>
    public IEnumerable<Send> Enter(long request, KeyTable keys)
    {
        Transfer transfer = Transfer.Of(request, accounts.Length);
        yield return Entry(keys.KeyOf(accounts[transfer.From]), -transfer.Amount);
        yield return Entry(keys.KeyOf(accounts[transfer.To]), transfer.Amount);
    }

    /// <summary>An entry that changes nothing.</summary>
    public long NextOfNothing() => Next(amount: 0);

    private Send Entry(int key, int amount) => new(key, Next(amount));

    private long Next(int amount) => new LedgerEntry(Interlocked.Increment(ref _lastSerial), amount).ToValue();
}
