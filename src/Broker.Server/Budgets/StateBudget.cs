using System.Text;
using Broker.Server.Configuration;

namespace Broker.Server.Budgets;

internal enum BudgetLevel : byte
{
    Available,

    /// <summary>Only small owners and existing entries may grow, into a reserve of a quarter of the limit.</summary>
    Full,

    /// <summary>The reserve is used too, so nothing may grow.</summary>
    Exhausted,
}

/// <summary>
/// The estimated memory of one kind of state on this broker, by owner: a topic, or the
/// <see cref="FairShare.OwnerOf"/> an id. Counting never fails, because a replica must apply what is committed; leaders
/// call <see cref="Admit"/> before they propose. Thread-safe.
/// </summary>
internal sealed class StateBudget(BudgetDefinition definition, long heapBytes, StateBudget? total)
{
    /// <summary>A snapshot must fit a peer frame of 64 MiB, and encodes in at most half its estimate.</summary>
    private const long PartitionLimit = 96L << 20;

    /// <summary>Several budgets fill the total, so an owner counts as large there at a smaller fraction.</summary>
    private const int WeightInTotal = 8;

    /// <summary>Too much for any reserve, and still safe to multiply by <see cref="WeightInTotal"/>.</summary>
    private const long HeldByLargeClient = long.MaxValue / (2 * WeightInTotal);

    private const long NotConfigured = -1;
    private const int ReserveSteps = 64;

    private readonly Lock _gate = new();
    private readonly OwnerSizes _owners = new();
    private volatile PrefixPrincipals? _principals;

    /// <summary>Null until a decision needs it, which is only at the limit.</summary>
    private PrincipalSizes? _byPrincipal;

    private long _configured = NotConfigured;
    private long _max = long.MaxValue;
    private long _used;
    private long _refusals;
    private int _nearlyFullPartitions;
    private volatile BudgetReport[] _peers = [];

    /// <summary><see cref="Step"/> has risen. Raised under the caller's locks.</summary>
    public event Action? Filled;

    public event Action<string>? Refused;

    public string Name => definition.Name;

    public long Limit => Math.Min(Size, Volatile.Read(ref _max));

    public long Used => Volatile.Read(ref _used);

    /// <summary>The limit, or the current use if that already fills another broker's budget.</summary>
    public long EffectiveLimit => _peers.Length > 0 ? Math.Min(Limit, Used) : Limit;

    public long Refusals => Volatile.Read(ref _refusals);

    public BudgetLevel LocalLevel => LevelOf(Used);

    /// <summary>A finer <see cref="LocalLevel"/>: 0 below the limit, and rising as the reserve is used.</summary>
    public long Step => StepOf(Used);

    public bool IsExhausted => LocalLevel == BudgetLevel.Exhausted
        || Array.Exists(_peers, static peer => peer.Level == BudgetLevel.Exhausted);

    public bool IsNearlyFull =>
        IsNear(Used, Limit) || (LimitsPartitions && Volatile.Read(ref _nearlyFullPartitions) > 0);

    /// <summary>Also true if the total is, if a partition is nearly full, or if a peer is full.</summary>
    public bool IsHalfUsed => Used > Limit / 2 || IsNearlyFull || _peers.Length > 0 || total?.IsHalfUsed == true;

    public string Remedy => Limit < Size
        ? "The budget is reduced while memory is low. Retry later, delete unused state or schemas, or add memory."
        : $"{definition.Remedy}, or raise the memory limit or {definition.Setting.Key}.";

    private long Size => Volatile.Read(ref _configured) is not NotConfigured and long configured
        ? configured
        : heapBytes / definition.Denominator * definition.Numerator;

    private bool LimitsPartitions => Volatile.Read(ref _configured) == NotConfigured;

    /// <summary>Estimates a string's memory as twice its UTF-8 size.</summary>
    public static long SizeOf(string? text) => text is null ? 0 : 2L * Encoding.UTF8.GetByteCount(text);

    /// <param name="bytes">Null for the budget's share of the heap.</param>
    public void Configure(long? bytes) => Volatile.Write(ref _configured, bytes ?? NotConfigured);

    /// <summary>Lowers the limit because memory is used elsewhere. One caller at a time.</summary>
    public void Restrict(long max)
    {
        // A full fence: either this call sees a concurrent addition, or the addition sees the new limit.
        Interlocked.Exchange(ref _max, max);
        if (LocalLevel > BudgetLevel.Available)
            Filled?.Invoke();
    }

    /// <summary>From now on, the owners of one principal share their part of the reserve.</summary>
    public void Attribute(PrefixPrincipals principals)
    {
        lock (_gate)
            (_principals, _byPrincipal) = (principals, null);
    }

    /// <summary>Takes the reports of the other brokers, which may have to store what this one admits.</summary>
    public void SetPeers(IEnumerable<BudgetReport> reports) =>
        _peers = [.. reports.Where(report => report.Level > BudgetLevel.Available)];

    public BudgetReport Report() => new(
        LocalLevel, Limit, Used, Largest(LocalLevel > BudgetLevel.Available ? BudgetReport.MaxOwners : 0));

    public long HeldBy(string owner)
    {
        lock (_gate)
            return _owners.Of(owner);
    }

    public Dictionary<string, long> Largest(int count)
    {
        lock (_gate)
        {
            return _owners.All.OrderByDescending(each => each.Value).ThenBy(each => each.Key, StringComparer.Ordinal)
                .Take(count).ToDictionary();
        }
    }

    /// <summary>Whether a limit is near, and the owner holds a large amount compared with what is left.</summary>
    /// <param name="inPartition">What the owner holds in one partition.</param>
    public bool IsPressedBy(string owner, long inPartition) =>
        IsNear(inPartition, PartitionLimit)
        || ((IsNear(Used, Limit) || total?.IsNearlyFull == true)
            && HeldBy(owner) >= Math.Min(Limit / 32, ((Limit - Used) / 16) + (Limit / 80)));

    /// <param name="owner">Null for state that its caller measures.</param>
    /// <param name="bytes">Negative to free memory.</param>
    public void Add(string? owner, long bytes)
    {
        if (owner is not null)
        {
            lock (_gate)
            {
                _owners.Add(owner, bytes);
                _byPrincipal?.Add(owner, bytes);
            }
        }

        long used = Interlocked.Add(ref _used, bytes);
        total?.Add(null, bytes);
        if (StepOf(used) > StepOf(used - bytes))
            Filled?.Invoke();
    }

    /// <summary>Counts a change in the state of one partition.</summary>
    public void Resize(string owner, long before, long after)
    {
        Add(owner, after - before);
        if (IsNear(before, PartitionLimit) != IsNear(after, PartitionLimit))
            Interlocked.Add(ref _nearlyFullPartitions, after > before ? 1 : -1);
    }

    /// <summary>Whether <see cref="Admit"/> would allow the growth. Does not count a refusal.</summary>
    public bool Allows(string owner, long growth, bool isExisting, (long Used, long Held)? inPartition = null) =>
        HasSpace(growth, inPartition) || FindObstacle(RequestOf(owner, growth, isExisting, inPartition)) is null;

    /// <summary>Null if the owner's state may grow by that much, and otherwise the message for the client.</summary>
    /// <param name="isExisting">Whether an existing entry grows, which may use more of the reserve.</param>
    /// <param name="inPartition">What the partition and the owner in it use; null if it is in no partition.</param>
    public string? Admit(
        string owner,
        long growth,
        bool isExisting,
        (long Used, long Held)? inPartition = null,
        ClientShare share = ClientShare.OfOwner)
    {
        if (growth <= 0 || HasSpace(growth, inPartition))
            return null;
        if (share == ClientShare.Large)
        {
            return Decide(new(owner, growth, isExisting, static () => HeldByLargeClient)
            {
                InPartition = inPartition is { } partition ? (partition.Used, HeldByLargeClient) : null,
                IsOfLargeClient = true,
            });
        }

        if (share == ClientShare.OfLargeUser)
        {
            // An owner of three quarters of the limit stops at 105%.
            return Decide(new(owner, growth, isExisting, () => Math.Max(HeldWith(owner, growth), Limit / 4 * 3))
            {
                InPartition = inPartition,
                IsOfLargeClient = true,
            });
        }

        // A full owner's existing entries stop at 111%. Small clients stop earlier, so that their groups can commit.
        isExisting |= share == ClientShare.Small && Used + growth - Limit <= Limit / 16;
        return Decide(RequestOf(owner, growth, isExisting, inPartition));
    }

    /// <summary>Like <see cref="Admit"/>, for state that the caller has measured. Ignores the peers' reports.</summary>
    /// <param name="held">Measures the owner's part of <paramref name="used"/>. Called only if needed.</param>
    /// <param name="principal">Only for the message.</param>
    public string? AdmitMeasured(
        string owner, long growth, bool isExisting, long used, Func<long> held, string? principal = null) =>
        growth > 0 ? Decide(new(owner, growth, isExisting, held) { Used = used, Principal = principal }) : null;

    /// <summary>Counts admitted state until its operation completes, so that concurrent requests see it.</summary>
    public Task<T> HoldAsync<T>(string owner, long growth, Task<T> operation)
    {
        return growth > 0 && !operation.IsCompleted ? AwaitAsync() : operation;

        async Task<T> AwaitAsync()
        {
            Add(owner, growth);
            try
            {
                return await operation;
            }
            finally
            {
                Add(owner, -growth);
            }
        }
    }

    private static bool IsNear(long used, long limit) => used > limit / 5 * 4;

    private BudgetLevel LevelOf(long used) => (used - Limit) switch
    {
        < 0 => BudgetLevel.Available,
        var excess => excess < Limit / 4 ? BudgetLevel.Full : BudgetLevel.Exhausted,
    };

    private long StepOf(long used) => LevelOf(used) switch
    {
        BudgetLevel.Available => 0,
        BudgetLevel.Full => 1 + ((used - Limit) / ((Limit / 4 / ReserveSteps) + 1)),
        _ => 1 + ReserveSteps,
    };

    /// <summary>The usual case, which needs no owner and allocates nothing.</summary>
    private bool HasSpace(long growth, (long Used, long Held)? inPartition) =>
        Used + growth <= Limit && (inPartition?.Used ?? 0) + growth <= PartitionLimit && _peers.Length == 0
        && total?.HasSpace(growth, null) != false;

    private Request RequestOf(string owner, long growth, bool isExisting, (long Used, long Held)? inPartition) =>
        new(owner, growth, isExisting, () => HeldWith(owner, growth)) { InPartition = inPartition };

    private long HeldWith(string owner, long growth)
    {
        lock (_gate)
        {
            return _principals is { } principals
                ? (_byPrincipal ??= new(_owners, principals)).HeldWith(owner, growth)
                : _owners.Of(owner);
        }
    }

    private string? Decide(Request request) => FindObstacle(request) is var (budget, state)
        ? budget.Refuse(state, request with { Principal = request.Principal ?? _principals?.Of(request.Owner) })
        : null;

    private (StateBudget Budget, string State)? FindObstacle(Request request)
    {
        (string owner, long growth, bool isExisting, Func<long> held) = request;
        long used = request.Used ?? Used;
        if (used + growth > Limit && !FairShare.Allows(Limit, used, held(), growth, isExisting))
            return (this, $"({Limit} bytes) is full");
        if (LimitsPartitions && request.InPartition is { } partition
            && !FairShare.Allows(PartitionLimit, partition.Used, partition.Held, growth, isExisting))
        {
            return (this, $"is full in this partition ({PartitionLimit} bytes)");
        }

        foreach (BudgetReport peer in request.Used is null ? _peers : [])
        {
            if (!peer.Allows(owner, held(), growth, isExisting))
                return (this, "is full on another broker");
        }

        long inTotal = used + growth - Used;
        return inTotal > 0 ? total?.FindObstacle(new(owner, inTotal, isExisting, () => held() * WeightInTotal)) : null;
    }

    private string Refuse(string state, Request request)
    {
        // Clients choose the owner's name, and the message is logged.
        string name = Printable(request.Owner);
        string cause = request.IsOfLargeClient
            ? $"the client of '{name}' has added too many new names"
            : $"'{name}' has used its share";
        if (!request.IsOfLargeClient && request.Principal is { } principal)
            cause += $", which includes everything of {Printable(principal)}";
        string message = $"The memory budget for {definition.Contents} {state}, and {cause}. {Remedy}";
        Interlocked.Increment(ref _refusals);
        Refused?.Invoke(message);
        return message;

        static string Printable(string text) =>
            string.Concat(text.Select(c => c is >= ' ' and <= '~' || char.IsLetter(c) ? c : '?'));
    }

    private readonly record struct Request(string Owner, long Growth, bool IsExisting, Func<long> Held)
    {
        /// <summary>Replaces <see cref="StateBudget.Used"/>.</summary>
        public long? Used { get; init; }

        public (long Used, long Held)? InPartition { get; init; }

        public bool IsOfLargeClient { get; init; }

        public string? Principal { get; init; }
    }
}
