namespace Broker.Comparison.Steps;

/// <summary>The steps of one session by name, with the state that they share.</summary>
internal sealed class StepTable
{
    private readonly Dictionary<string, Func<Task>> _steps;
    private readonly Topics _topics;
    private readonly Acls _acls;

    public StepTable(Session session)
    {
        Member[] members = [new("a"), new("b")];
        Topics topics = _topics = new(session);
        Acls acls = _acls = new(session, topics);
        Configs configs = new(session, topics);
        Writes writes = new(session, topics);
        Reads reads = new(session, topics, writes);
        Offsets offsets = new(session, topics, members);
        Transactions transactions = new(session, topics, writes, offsets);
        ConsumerMembers consumer = new(session, topics, offsets);
        ClassicMembers classic = new(session, topics, offsets, members, consumer);
        Membership membership = new(session, classic, consumer, members);
        Shares shares = new(session, topics, writes);
        Streams streams = new(session, topics, offsets, members[0]);
        Limits limits = new(session, topics, offsets);
        Patterns patterns = new(session);
        Replicas replicas = new(session, topics);
        _steps = new()
        {
            ["create-topic"] = topics.CreateAsync,
            ["delete-topic"] = topics.DeleteAsync,
            ["grow-topic"] = topics.GrowAsync,
            ["metadata"] = topics.MetadataAsync,
            ["describe-partitions"] = topics.DescribePartitionsAsync,
            ["describe-configs"] = configs.DescribeAsync,
            ["replace-configs"] = configs.ReplaceAsync,
            ["alter-configs"] = configs.AlterAsync,
            ["list-configs"] = configs.ListAsync,
            ["quota"] = configs.QuotaAsync,
            ["create-acl"] = acls.CreateAsync,
            ["describe-acls"] = acls.DescribeAsync,
            ["delete-acls"] = acls.DeleteAsync,
            ["produce"] = writes.PlainAsync,
            ["idempotent"] = writes.IdempotentAsync,
            ["delete-records"] = writes.DeleteAsync,
            ["describe-producers"] = writes.DescribeProducersAsync,
            ["fetch"] = () => reads.FetchAsync(hasMarkers: false),
            ["txn-fetch"] = () => reads.FetchAsync(hasMarkers: true),
            ["fetch-wait"] = reads.WaitAsync,
            ["fetch-session"] = reads.SessionAsync,
            ["find-offset"] = () => reads.ListOffsetsAsync(byTime: true),
            ["list-offsets"] = () => reads.ListOffsetsAsync(byTime: false),
            ["epoch-end"] = reads.EpochEndAsync,
            ["txn-init"] = transactions.InitAsync,
            ["txn-write"] = transactions.WriteAsync,
            ["txn-verify"] = transactions.VerifyAsync,
            ["txn-offsets"] = transactions.CommitOffsetsAsync,
            ["member-txn-offsets"] = () =>
                members.Any(each => each.HasJoined) ? transactions.CommitOffsetsAsync() : Task.CompletedTask,
            ["txn-end"] = transactions.EndAsync,
            ["txn-timeout"] = transactions.TimeOutAsync,
            ["txn-describe"] = transactions.DescribeAsync,
            ["txn-list"] = transactions.ListAsync,
            ["commit"] = offsets.CommitAsync,
            ["fetch-offsets"] = offsets.FetchAsync,
            ["delete-offsets"] = offsets.DeleteAsync,
            ["delete-group"] = offsets.DeleteGroupAsync,
            ["describe-group"] = offsets.DescribeGroupAsync,
            ["list-groups"] = offsets.ListGroupsAsync,
            ["find-coordinator"] = offsets.FindCoordinatorAsync,
            ["join-classic"] = () => membership.JoinAsync(classicPercent: 100),
            ["join-consumer"] = () => membership.JoinAsync(classicPercent: 0),
            ["join-either"] = () => membership.JoinAsync(classicPercent: 50),
            ["restart-classic"] = () => membership.RestartAsync(classicPercent: 100),
            ["restart-consumer"] = () => membership.RestartAsync(classicPercent: 0),
            ["invalid-join"] = classic.InvalidJoinAsync,
            ["sync"] = classic.SyncAsync,
            ["heartbeat"] = membership.HeartbeatAsync,
            ["leave"] = membership.LeaveAsync,
            ["describe-consumers"] = consumer.DescribeAsync,
            ["consumers-grow"] = () => GrowAsync(() => consumer.RefreshAsync(members)),
            ["share-write"] = shares.WriteAsync,
            ["share-heartbeat"] = shares.HeartbeatAsync,
            ["share-fetch"] = shares.FetchAsync,
            ["share-acknowledge"] = shares.AcknowledgeAsync,
            ["share-describe"] = shares.DescribeAsync,
            ["share-offsets"] = shares.DescribeOffsetsAsync,
            ["share-reset"] = shares.AlterOffsetsAsync,
            ["share-delete"] = shares.DeleteOffsetsAsync,
            ["share-delete-group"] = shares.DeleteGroupAsync,
            ["streams-join"] = streams.JoinAsync,
            ["streams-heartbeat"] = () => streams.HeartbeatAsync(isValid: false),
            ["streams-grow"] = () => GrowAsync(() => streams.HeartbeatAsync(isValid: true)),
            ["streams-leave"] = streams.LeaveAsync,
            ["streams-describe"] = streams.DescribeAsync,
            ["kafka-config"] = limits.ConfigAsync,
            ["kafka-quota"] = limits.QuotaAsync,
            ["unset-throttles"] = limits.UnsetThrottlesAsync,
            ["long-topic"] = limits.TopicNameAsync,
            ["long-commit"] = limits.CommitAsync,
            ["subscribe-pattern"] = patterns.SubscribeAsync,
            ["reassign"] = replicas.ReassignAsync,
            ["list-reassignments"] = replicas.ListAsync,
            ["elect"] = replicas.ElectAsync,
            ["describe-log-dirs"] = replicas.DescribeDirectoriesAsync,
            ["assign-log-dir"] = replicas.AssignDirectoryAsync,
        };
    }

    public Task SetUpAsync() => _topics.SetUpAsync();

    public Task RunAsync(string step) =>
        _steps.TryGetValue(step, out Func<Task>? run) ? run() : throw new FormatException($"there is no step '{step}'");

    public async Task TearDownAsync()
    {
        await _acls.TearDownAsync();
        await _topics.TearDownAsync();
    }

    private async Task GrowAsync(Func<Task> heartbeat)
    {
        await _topics.GrowAsync();
        await heartbeat();
    }
}
