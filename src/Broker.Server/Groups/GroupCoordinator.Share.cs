using Broker.Protocol;
using Broker.Server.Budgets;
using Broker.Server.Groups.Share;

namespace Broker.Server.Groups;

/// <summary>The requests of share groups (KIP-932), which use the same ids as consumer groups.</summary>
internal sealed partial class GroupCoordinator
{
    private static readonly TimeSpan OrphanRetention = TimeSpan.FromHours(1);

    private readonly ShareGroups _shares;

    // The share groups whose delivery state is being reset or deleted.
    private readonly HashSet<string> _reserved = [];

    // The share groups for which delivery state is being created, and the end of that work.
    private readonly Dictionary<string, Task> _starting = [];

    // When each empty share group was first seen without any of its topics.
    private Dictionary<string, long> _orphans = [];

    public Task<ShareResult> HeartbeatAsync(string group, ShareHeartbeat request, BudgetClient client = default)
    {
        lock (_gate)
        {
            if (request.Epoch == ShareHeartbeat.JoinEpoch && _reserved.Contains(group))
                return Task.FromResult(Reserved(group));

            _shares.RenewSession(group, request.MemberId);
            return UpdateShareAsync(
                group,
                share => ShareRules.Heartbeat(
                    share, request, _topics.Current, _resources.Groups.Share.MaxSize, _shares.AssignsAll(group)),
                client);
        }
    }

    /// <summary>Adds a topic to a share group without a member joining. Creates the group if necessary.</summary>
    public Task<ShareResult> RegisterShareAsync(string group, string topic)
    {
        lock (_gate)
        {
            return _reserved.Contains(group)
                ? Task.FromResult(Reserved(group))
                : UpdateShareAsync(group, share => new(share.Using([topic])));
        }
    }

    public ShareResult DescribeShare(string group)
    {
        lock (_gate)
            return CheckShare(group) ?? (_table.ShareOf(group) is { } share ? new(share) : ShareResult.NotFound(group));
    }

    /// <summary>Changes the delivery state of an empty share group, and blocks joins meanwhile.</summary>
    /// <param name="prepare">Its result is committed before <paramref name="work"/> starts.</param>
    /// <param name="work">Calls the partition leaders, and returns the group to commit afterwards.</param>
    public async Task<ShareResult> WhileEmptyAsync(
        string group, Func<ShareGroup, ShareGroup> prepare, Func<ShareGroup, Task<ShareResult>> work)
    {
        Task starting;
        lock (_gate)
        {
            if (!_reserved.Add(group))
                return Reserved(group);
            starting = _starting.GetValueOrDefault(group, Task.CompletedTask);
        }

        try
        {
            await starting;
            ShareResult empty = await UpdateShareAsync(group, share => ShareRules.RequireEmpty(prepare(share)));
            if (empty.Error != ErrorCode.None)
                return empty;

            // A deposed coordinator would not know the members that have joined its successor.
            if (!await _partition.Replica.ReadBarrierAsync(CancellationToken.None))
                return ShareResult.Failed(group, ErrorCode.NotCoordinator);

            ShareResult result = await work(empty.Group);
            return await UpdateShareAsync(group, share => ShareRecord.Between(empty.Group, share).Any()
                ? ShareResult.Failed(group, ErrorCode.NotCoordinator)
                : result);
        }
        finally
        {
            lock (_gate)
                _reserved.Remove(group);
        }
    }

    /// <summary>Creates delivery state while no deletion runs, because it would outlive the group.</summary>
    /// <param name="work">Does not run if the group is missing or busy.</param>
    public async Task WhilePresentAsync(string group, Func<ShareGroup, Task> work)
    {
        var done = new TaskCompletionSource();
        lock (_gate)
        {
            if (_reserved.Contains(group) || !_starting.TryAdd(group, done.Task))
                return;
        }

        try
        {
            if (await _partition.Replica.ReadBarrierAsync(CancellationToken.None)
                && DescribeShare(group) is { Error: ErrorCode.None } found)
            {
                await work(found.Group);
            }
        }
        finally
        {
            lock (_gate)
                _starting.Remove(group);
            done.SetResult();
        }
    }

    /// <summary>Deletes empty share groups that use no existing topic, and so have no delivery state.</summary>
    public void ExpireShareGroups()
    {
        lock (_gate)
        {
            _orphans = _table.Ids.Where(id => IsOrphan(_table.ShareOf(id)))
                .ToDictionary(id => id, id => _orphans.GetValueOrDefault(id, _resources.Time.GetTimestamp()));
            foreach ((string id, long since) in _orphans)
            {
                if (_resources.Time.GetElapsedTime(since) >= OrphanRetention)
                {
                    _ = _partition.GuardAsync(
                        UpdateShareAsync(id, share => new(IsOrphan(share) ? new ShareGroup(id) : share)));
                }
            }
        }

        bool IsOrphan(ShareGroup? share) => share is { Members.IsEmpty: true }
            && !share.Topics.Append(share.Id).Any(_topics.Current.Shapes.ContainsKey);
    }

    private static ShareResult Reserved(string group) => ShareResult.Failed(
        group, ErrorCode.CoordinatorLoadInProgress, "The group's offsets are being reset or deleted; retry.");

    private async Task<ShareResult> UpdateShareAsync(
        string group, Func<ShareGroup, ShareResult> change, BudgetClient client = default)
    {
        (string owner, long held) = (FairShare.OwnerOf(group), 0);
        Task<ShareResult> update;
        lock (_gate)
            update = CheckShare(group) is { } failure ? Task.FromResult(failure) : _shares.UpdateAsync(group, Admit);
        ShareResult result = await update;
        _resources.Budgets.Members.Add(owner, -held);
        return result;

        ShareResult Admit(ShareGroup share)
        {
            ShareResult admitted = _budget.Admit(share, client, change(share), out long growth);
            _resources.Budgets.Members.Add(owner, held = Math.Max(0, growth));
            return admitted;
        }
    }

    private ShareResult? CheckShare(string group)
    {
        if (Check() is var error && error != ErrorCode.None)
            return ShareResult.Failed(group, error);
        return !_shares.Contains(group) && (IsLive(group) || _table.Ids.Contains(group))
            ? ShareResult.Failed(
                group, ErrorCode.GroupIdNotFound, $"Group '{group}' is not a share group; use another group id.")
            : null;
    }
}
