using Broker.Server.Timing;

namespace Broker.Server.Transactions;

/// <summary>The timeout timer of one open transaction.</summary>
internal sealed class OpenTransaction(string id, long number, Action<OpenTransaction> due) : Deadline
{
    public string Id => id;

    public long Number => number;

    protected internal override void Expired() => due(this);
}
