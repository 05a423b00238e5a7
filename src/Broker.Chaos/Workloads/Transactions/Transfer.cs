namespace Broker.Chaos.Workloads.Transactions;

/// <summary>Takes money from one account and gives it to another one.</summary>
internal readonly record struct Transfer(int From, int To, int Amount)
{
    private const int MostAtOnce = 100;

    /// <summary>What a record asks for: always the same, whoever reads it.</summary>
    /// <param name="request">Its value.</param>
    /// <param name="accounts">How many there are.</param>
    public static Transfer Of(long request, int accounts)
    {
        int from = (int)(request % accounts);
        int further = 1 + (int)(request / accounts % (accounts - 1));
        return new Transfer(from, (from + further) % accounts, 1 + (int)(request % MostAtOnce));
    }
}
