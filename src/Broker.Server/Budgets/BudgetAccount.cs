namespace Broker.Server.Budgets;

/// <summary>The part of a budget that one replica uses. Thread-safe.</summary>
internal sealed class BudgetAccount(StateBudget budget)
{
    private readonly Lock _gate = new();
    private OwnerSizes? _owners;
    private long _bytes;
    private bool _isClosed;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <inheritdoc cref="StateBudget.Admit"/>
    public string? Admit(string owner, long growth, bool isExisting, ClientShare share = ClientShare.OfOwner) =>
        growth > 0 ? budget.Admit(owner, growth, isExisting, Usage(owner), share) : null;

    /// <inheritdoc cref="StateBudget.Allows"/>
    public bool Allows(string owner, long growth, bool isExisting) =>
        budget.Allows(owner, growth, isExisting, Usage(owner));

    /// <param name="bytes">Negative to free memory.</param>
    public void Add(string owner, long bytes)
    {
        lock (_gate)
        {
            if (_isClosed || bytes == 0)
                return;
            (_owners ??= new()).Add(owner, bytes);
            budget.Resize(owner, _bytes, _bytes + bytes);
            Volatile.Write(ref _bytes, _bytes + bytes);
        }
    }

    /// <summary>For an account that has one owner. One caller at a time.</summary>
    public void Set(string owner, long bytes)
    {
        if (bytes != Bytes)
            Add(owner, bytes - Bytes);
    }

    /// <summary>Frees everything, and ignores later changes by the stopping replica.</summary>
    public void Close()
    {
        lock (_gate)
        {
            foreach ((string owner, long bytes) in _owners?.All.ToArray() ?? [])
                Add(owner, -bytes);
            _isClosed = true;
        }
    }

    private (long Used, long Held) Usage(string owner)
    {
        lock (_gate)
            return (_bytes, _owners?.Of(owner) ?? 0);
    }
}
