namespace Broker.Comparison;

/// <summary>The intended differences from Kafka 4.3. The compatibility page is generated from them.</summary>
internal static class Differences
{
    private const string NoError = "^(?!.*Error)";

    private static readonly Difference[] All =
    [
        new(
            "any with an error",
            "Error messages have other words, and the fields beside an error code may have other values.",
            "Messages name the cause and the remedy. The comparison does not check those fields."),
        new(
            "any with two faults",
            "Either error may be returned, as for an invalid config of a missing topic.",
            "The checks run in another order.",
            new Pair("(Incremental)?AlterConfigs", "InvalidConfig|InvalidRequest", "UnknownTopic|AuthorizationFailed"),
            new Pair("(Alter|Delete)ShareGroupOffsets", "NonEmptyGroup|GroupIdNotFound", "UnknownTopicOrPartition"),
            new Pair("Produce.*Acks=2", "UnknownTopic|AuthorizationFailed", "InvalidRequiredAcks"),
            new Pair("ListOffsets.*Timestamp=-[3-7]", "TopicAuthorizationFailed", "UnsupportedVersion"),
            new Mask(
                @"AlterPartitionReassignments.*FactorChange=False.*Replicas=\[(node node)?\]",
                "InvalidReplicationFactor",
                "InvalidReplicaAssignment"),
            new Pair("ConsumerGroupHeartbeat", "UnreleasedInstanceId", "InvalidRegularExpression")),
        new(
            "any with a timeout",
            "A timeout of 0 or less means 10 s. Produce with `acks=1` and ListPartitionReassignments get at least "
            + "10 s.",
            "These requests wait for a flush or for the metadata quorum."),
        new(
            "ApiVersions 5",
            "The cluster and broker id (KIP-1242) are also checked before a SASL login.",
            "Some clients send the request only then."),
        new(
            "Produce",
            "`acks=1` waits for the leader's flush. An overloaded partition returns `NOT_ENOUGH_REPLICAS`.",
            "An acknowledged record is on disk, and every client retries that error."),
        new(
            "Produce 3–6",
            "They accept zstd.",
            "Nothing in the batch depends on the version."),
        new(
            "idempotent Produce",
            "After a retriable error, the next four batches get one too, instead of `OUT_OF_ORDER_SEQUENCE_NUMBER`. "
            + "An unknown producer's batch with a nonzero sequence gets `NOT_LEADER_OR_FOLLOWER` until it is retried "
            + "in order.",
            "A batch cannot overtake another, and clients treat a sequence error as fatal."),
        new(
            "idempotent Produce",
            "The response to a repeated batch has an append time only if the topic uses `LogAppendTime`.",
            "It equals the first response.",
            new Mask("Produce.*producer", @"LogAppendTimeMs=1\d{3}\b")),
        new(
            "transactional Produce",
            "A repeated batch of the previous transaction does not make the next batch fail.",
            "The next batch has the expected sequence number."),
        new(
            "Produce 12+, TxnOffsetCommit 5+",
            "A write that is too large does not add its partition to the transaction.",
            "It is checked before the coordinator is called."),
        new(
            "Fetch",
            "It returns at once if its byte limits keep it below `fetch.min.bytes`, or if a partition does not "
            + "exist.",
            "Waiting could not add records.",
            new Pair("LimitedFetchWait|FetchWait.*(Topic='c'|Partition=2)", "waits", "returns")),
        new(
            "Fetch",
            "The aborted transactions are only those of the returned records. The list is null unless the fetch is "
            + "`read_committed`.",
            "Clients need no others."),
        new(
            "Fetch",
            "Transaction markers are a few bytes larger.",
            "They carry the transaction's number, so that the next transaction need not wait for them."),
        new(
            "Fetch, ListOffsets",
            "The replica id is ignored.",
            "Brokers replicate with Raft."),
        new(
            "Fetch, ListOffsets",
            "A corrupt or missing [remote object](../operate/tiered-storage.md#reads) gives `CORRUPT_MESSAGE`.",
            "A retry cannot read it."),
        new(
            "ListOffsets",
            "A partition may be listed twice. Version 0, which Kafka 4 has removed, returns one exact offset.",
            "Old clients keep working."),
        new(
            "ListOffsets",
            "The lookup of the largest timestamp ignores deleted records.",
            "A consumer can read the offset that it gets."),
        new(
            "Metadata",
            "Auto-creation waits up to 2 s for leaders; until then the topic has `LEADER_NOT_AVAILABLE`.",
            "The first send needs no retry."),
        new(
            "Metadata",
            "A partition without a quorum shows a surviving replica as its leader, for reads only. The controller "
            + "id is the metadata leader's.",
            "Committed records stay readable, and there are no separate controllers."),
        new(
            "CreateTopics, CreatePartitions",
            "The response waits for the new partitions' leaders.",
            "The topic can be used at once."),
        new(
            "CreateTopics",
            "Internal topics cannot be created by clients. A topic listed twice gets `INVALID_REQUEST` twice.",
            "The broker chooses their settings, and every entry gets a result."),
        new(
            "CreatePartitions",
            "An empty list of assignments counts as none.",
            "It can have no other meaning.",
            new Pair(@"CreatePartitions.*Assignments=\[\]", "InvalidReplicaAssignment", NoError)
            { Diverges = true }),
        new(
            "DescribeConfigs",
            "A value is returned as it was set, such as `+5` or `1e-1`.",
            "A tool that compares it with its own value sees no change.",
            new Mask("DescribeConfigs", @"(?<=Value=')\+|(?<=Value='1)\.0"),
            new Mask("DescribeConfigs", "'1e-1'", "'0.1'"),
            new Mask("DescribeConfigs", "'FALSE'", "'false'"),
            new Mask("DescribeConfigs", "(?<=Value='[^']*) (?=[^'=]*')")),
        new(
            "IncrementalAlterConfigs, AlterClientQuotas",
            "Removing an invalid list item or an unknown quota is refused.",
            "It is probably misspelt, and the real one would stay.",
            new Pair("AlterClientQuotas.*Key='speed' [^}]*Remove=True", NoError, "InvalidRequest")
            { Diverges = true },
            new Pair("IncrementalAlterConfigs.*ConfigOperation=3 Value='shred'", NoError, "InvalidConfig")
            { Diverges = true }),
        new(
            "IncrementalAlterConfigs",
            "Subtracting every item of `cleanup.policy` is refused.",
            "The topic would grow without limit. An empty list can be set explicitly.",
            new Pair(
                "IncrementalAlterConfigs.*'cleanup.policy' ConfigOperation=3 Value='(delete|compact)",
                NoError,
                "InvalidConfig")
            { Diverges = true }),
        new(
            "AlterConfigs, IncrementalAlterConfigs",
            "A broker's `max.connections` and `message.max.bytes` cannot be 0, and the latter cannot exceed "
            + "`socket.request.max.bytes`.",
            "Brokers use no client listener, so no connection could be exempt. A larger batch could never arrive.",
            new Pair(
                "KafkaConfig.*(Name='max.connections' Value='0'|Name='message.max.bytes' Value='(0|2147483647)')",
                "None",
                "InvalidRequest")),
        new(
            "AlterConfigs, IncrementalAlterConfigs",
            "One broker can have its own `min.insync.replicas`, and `log.retention.ms` can be 0.",
            "There are no eligible leader replicas that need one value, and a topic's `retention.ms` can be 0 too.",
            new Pair(
                "KafkaConfig.*ResourceType=4.*(Name='min.insync.replicas'|Name='log.retention.ms' Value='0')",
                "InvalidConfig|InvalidRequest",
                "None")),
        new(
            "AlterClientQuotas",
            "Each broker enforces `controller_mutation_rate` separately. A request that only validates is not counted.",
            "Every broker accepts topic changes, and a validation changes nothing."),
        new(
            "CreateAcls",
            "An ACL that [can never match](permissions.md#acls-that-are-refused) is refused, such as one with a host "
            + "name or for `Group:all`.",
            "Kafka stores it, although such a denial denies nothing.",
            new Mask(
                $"CreateAcls.*(Principal='Group:|{Denial(3, "4|5|7")}|{Denial(4, "3|4")}|{Denial(5, "[3567]|10|11")})",
                "ErrorCode=InvalidRequest")
            {
                Diverges = true,
            }),
        new(
            "DescribeClientQuotas",
            "An unknown entity type gets `INVALID_REQUEST` instead of `UNSUPPORTED_VERSION`.",
            "No other version would know it.",
            new Pair("DescribeClientQuotas.*'team'", "UnsupportedVersion", "InvalidRequest")),
        new(
            "group requests",
            "A group exists once it has a member or a committed offset. A refused request or an open transaction does "
            + "not create it.",
            "Requests that store nothing leave nothing behind.",
            new Mask("TxnOffsetCommit.*stranger", "UnknownMemberId", "IllegalGeneration")),
        new(
            "group requests",
            "Group and member epochs start at other values, and can rise at other moments. An empty group's "
            + "assignment epoch is its group epoch.",
            "Assignments are computed when the group changes, not at the next heartbeat.",
            new Mask("(Consumer|Streams)GroupDescribe", @"(?<='Empty'.*)AssignmentEpoch=\w+"),
            new Mask("ShareGroupDescribe", @"\w+Epoch=\w+")),
        new(
            "SyncGroup 5",
            "The protocol type and name may be null.",
            "The generation identifies them."),
        new(
            "DescribeGroups",
            "During a rebalance, members have no assignment.",
            "The previous one no longer applies.",
            new Mask("DescribeGroups", @"(?<=Rebalance.*)MemberAssignment=\{(AssignedPartitions=\[.*?\]\}\])?\}")),
        new(
            "DescribeGroups 0–5",
            "A consumer, share or streams group is described like a classic one, instead of as `Dead`.",
            "Older tools see it.",
            new Pair("DescribeGroups [0-5].*<not classic>", "'Dead'", "ProtocolType='(consumer|streams|share)'")),
        new(
            "OffsetCommit",
            "The commit time of version 1 and the retention time of versions 2–4 are ignored. Members of the "
            + "consumer protocol (KIP-848) may use versions below 9.",
            "`offsets.retention.minutes` applies to all groups."),
        new(
            "OffsetCommit 1–8",
            "A commit to a share group gets `ILLEGAL_GENERATION` instead of `GROUP_ID_NOT_FOUND`.",
            "These versions do not define that error.",
            new Mask("OffsetCommit [1-8] ", "GroupIdNotFound", "IllegalGeneration")),
        new(
            "offsets of a running group",
            "Those of a topic that it does not subscribe to expire only once its members have not changed for an hour, "
            + "or for a tenth of a shorter retention. Upgraded clusters need `offsets.expire.unsubscribed.enable`.",
            "A consumer that restarts keeps its old offset in a quiet topic."),
        new(
            "OffsetDelete",
            "During a classic group's rebalance, every topic counts as subscribed. So does one that is still assigned.",
            "A member may be reading it.",
            new Pair("OffsetDelete.*<rebalancing or static>", @"\{(PartitionIndex=\d)?\}", "GroupSubscribedToTopic")
            { Diverges = true }),
        new(
            "ConsumerGroupHeartbeat",
            "Ids that consist of white space are accepted. Every negative rebalance timeout counts as missing.",
            "Neither can do harm."),
        new(
            "ConsumerGroupHeartbeat",
            "A join replaces the member's whole subscription, also its pattern and assignor.",
            "A static member can restart with another configuration or protocol."),
        new(
            "ConsumerGroupHeartbeat, ListTransactions",
            "A subscription's pattern has at most 10,000 characters, and a pattern of transactional ids about 2,000. "
            + "Large repetitions lower these limits.",
            "The coordinator matches it against every name, which must take bounded time."),
        new(
            "ConsumerGroupHeartbeat",
            "A static member can repeat its join under the same member id.",
            "The response may have been lost.",
            new Pair("ConsumerGroupHeartbeat.*<repeated join>", "UnreleasedInstanceId", "MemberEpoch")
            { Diverges = true }),
        new(
            "ConsumerGroupHeartbeat",
            "The `range` assignor keeps the order of the members, and puts new ones last.",
            "Fewer partitions move.",
            new Mask("Targets", @"\|.*") { Diverges = true }),
        new(
            "ConsumerGroupHeartbeat",
            "A member that changes its subscription during a revocation loses its other partitions in a second one.",
            "Each revocation has its own epoch."),
        new(
            "ConsumerGroupHeartbeat, StreamsGroupHeartbeat",
            "The assignment is repeated until the member reports that it owns it.",
            "A response may have been lost.",
            new Extra("StreamsGroupHeartbeat.*<same assignment>", @"ActiveTasks=.*WarmupTasks=\[\]"),
            new Extra("ConsumerGroupHeartbeat.*<same assignment>", @"Assignment=\{.*\}(?=\})")),
        new(
            "ConsumerGroupDescribe",
            "A member without a pattern has a null one instead of an empty one.",
            "Released SDKs expect null.",
            new Mask("ConsumerGroupDescribe", "SubscribedTopicRegex=''")),
        new(
            "ConsumerGroupDescribe, DescribeGroups",
            "For a consumer or streams group, they need Describe on all subscribed topics, also on unassigned ones.",
            "The response has their names.",
            new Pair("DescribeGroups.*<not classic>", "GroupIdNotFound|'Dead'", "TopicAuthorizationFailed"),
            new Pair("ConsumerGroupDescribe", "SubscribedTopicNames", "TopicAuthorizationFailed")),
        new(
            "a group's change of protocol",
            "The first consumer protocol member gets `COORDINATOR_NOT_AVAILABLE` until a running rebalance ends. "
            + "Each change then starts a rebalance, even if a static member only restarts.",
            "The new assignment does not depend on one from the other protocol.",
            new Mask(@"ConsumerGroupHeartbeat.*InstanceId.*Names=.*TopicPartitions=\[\]", @"MemberEpoch=\w+")
            { Diverges = true },
            new Pair("TargetsAfterUpgrade", "", "") { Diverges = true },
            new Pair("StateAfterDowngrade.*InstanceId", "Stable", "PreparingRebalance") { Diverges = true },
            new Pair("JoinGroup.*InstanceId", "GenerationId=0", "GenerationId=e") { Diverges = true }),
        new(
            "a group's change of protocol",
            "When the last consumer protocol member leaves, the others get `REBALANCE_IN_PROGRESS` instead of "
            + "`ILLEGAL_GENERATION`.",
            "They can commit before they rejoin."),
        new(
            "a group's change of protocol",
            "Classic members need no common assignor while the group has other members. Afterwards, each supports only "
            + "the selected assignor until it rejoins.",
            "The broker assigns the partitions meanwhile, and a classic group stores one assignor.",
            new Pair("JoinGroup", "InconsistentGroupProtocol", "^(?!.*(Leader|Error))") { Diverges = true }),
        new(
            "StreamsGroupHeartbeat",
            "An empty group accepts a new topology. See [Kafka "
            + "Streams](../develop/streams.md#limits-and-differences-from-kafka) for the other limits.",
            "An application can be upgraded without deleting its group.",
            new Pair("StreamsGroupHeartbeat.*<new topology>", "InvalidRequest", "MemberEpoch") { Diverges = true }),
        new(
            "share group APIs",
            "There is no `__share_group_state` topic or share coordinator. Kafka's formatters cannot read the "
            + "membership records in `__consumer_offsets`.",
            "The delivery state is in the partition's own log."),
        new(
            "ShareGroupHeartbeat",
            "The first response already has an assignment. Each topic is assigned separately, and every subscriber "
            + "gets at least one of its partitions. Group, rack and client ids have at most 1,000 characters.",
            "Every consumer gets work at once, and a member's size is bounded."),
        new(
            "ShareFetch",
            "Partitions that are created after a group first used their topic start at the earliest record, "
            + "whatever `share.auto.offset.reset` is.",
            "No job is skipped."),
        new(
            "ShareFetch",
            "A partition that the request names is in the response even without records. Records that were not "
            + "acquired may be left out of a batch.",
            "Clients ignore both.",
            new Extra("ShareFetch", @"Responses=\[\{TopicId=#b Partitions=\[\{\}\]\}\]")),
        new(
            "ShareAcknowledge",
            "Acknowledging a finished record fails. One that was never delivered may get `INVALID_RECORD_STATE` or "
            + "`INVALID_REQUEST`.",
            "The consumer learns that its acknowledgement had no effect.",
            new Pair("ShareAcknowledge.*<not held>", "Partitions=", "InvalidRecordState|InvalidRequest")),
        new(
            "DescribeShareGroupOffsets",
            "The start offset and the lag are current, also before the first acknowledgement. The lag leaves out "
            + "transaction markers, and under `read_committed` aborted records. A partition without records has no "
            + "start offset, and a lag of 0. Tagged fields add the in-flight, delayed and finished records, the oldest "
            + "age and pending dead letters.",
            "They come from the partition's leader.",
            new Pair("DescribeShareGroupOffsets", "StartOffset=-1", NoError),
            new Mask("DescribeShareGroupOffsets", @"StartOffset=-?\d+")),
        new(
            "AlterShareGroupOffsets",
            "An offset outside the log is moved to its nearest end. A negative one gets `INVALID_REQUEST`.",
            "The group always has a position that it can read."),
        new(
            "DeleteShareGroupOffsets",
            "It also resets the delivery counts at once. It succeeds for an existing topic in which the group has "
            + "no state.",
            "The partition's leader deletes the state, and a retry is harmless.",
            new Pair("DeleteShareGroupOffsets.*TopicName='b'", "UnknownTopicOrPartition", NoError)),
        new(
            "InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn, EndTxn",
            "They wait up to 10 s (InitProducerId and EndTxn 1.5 s) for the previous transaction to end before "
            + "returning `CONCURRENT_TRANSACTIONS`.",
            "A client's backoff would take longer."),
        new(
            "InitProducerId",
            "A request with a fenced epoch does not abort the open transaction.",
            "A fenced producer cannot disturb its successor.",
            new Pair("StateAfterInit", "CompleteAbort", "Ongoing") { Diverges = true }),
        new(
            "EndTxn 5",
            "A commit after the transaction's timeout gets `PRODUCER_FENCED` instead of `INVALID_TXN_STATE`.",
            "Kafka Streams recovers from it. Kafka's trunk does the same after 4.4 (KAFKA-20785).",
            new Pair("EndTxn 5.*<timed out>", "InvalidTxnState", "ProducerFenced")),
        new(
            "EndTxn 5",
            "A fenced producer's request never counts as a retry of its successor's.",
            "It would receive its successor's epoch.",
            new Pair("EndTxn 5.*<fenced>", "ProducerEpoch|InvalidTxnState", "ProducerFenced") { Diverges = true }),
        new(
            "WriteTxnMarkers",
            "Abort only, with the producer's current epoch. It affects only the listed partitions: if the producer "
            + "still commits, the rest of the transaction becomes visible.",
            "Only an operator's tool sends it."),
        new(
            "DescribeProducers",
            "Reports committed state; the last timestamp is the broker's time of the append.",
            "Producer state expires by that time.",
            new Mask("DescribeProducers", @"LastTimestamp=\w+")),
        new(
            "ElectLeaders",
            "An unclean election of named partitions accepts [a lost "
            + "checkpoint](../operate/runbooks.md#a-lost-checkpoint), never lost records. Otherwise it returns "
            + "`ELECTION_NOT_NEEDED` or `ELIGIBLE_LEADERS_NOT_AVAILABLE`.",
            "Raft elects only a replica that has all committed records."),
        new(
            "AlterPartitionReassignments",
            "A cancellation is a move back, and is listed until it completes.",
            "Raft changes one voter at a time."),
        new(
            "AlterPartitionReassignments",
            "A partition's new replicas join the ISR together, so a throttled one keeps the others out until it has "
            + "caught up.",
            "They become voters in the same Raft configuration change, which also removes the old replicas."),
        new(
            "DescribeTopicPartitions",
            "Eligible leader replicas are always empty.",
            "Raft needs none."),
        new(
            "DescribeLogDirs, AlterReplicaLogDirs",
            "There is one directory per broker. It also counts as cordoned while the broker is being drained.",
            "A broker has one data directory."),
        new(
            "DescribeQuorum",
            "Also describes the Raft group of any partition. Fetch times of metadata voters are -1.",
            "Every partition is a quorum, and voters do not fetch."),
        new(
            "DescribeCluster",
            "There are no controller endpoints: use `bootstrap.servers`, not `bootstrap.controllers`.",
            "The metadata voters are brokers."),
        new(
            "UpdateFeatures",
            "Only `broker.version` can be changed, and only upwards. `transaction.version`, `group.version`, "
            + "`share.version` and `streams.version` are fixed; there is no `metadata.version`.",
            "One feature level covers all formats."),
        new(
            "UnregisterBroker",
            "The broker must be stopped, have no replicas and not be a metadata voter.",
            "No quorum loses a member by mistake."),
        new(
            "AddRaftVoter",
            "Listeners come from the broker's registration, and the response always waits for the commit.",
            "A voter is a registered broker."),
    ];

    // A rule that ends the sequence comes last, so that it applies only if the others do not suffice.
    private static readonly Rule[] Rules = [.. All.SelectMany(each => each.Rules).OrderBy(each => each.Diverges)];

    public static string Table => "| request | behavior here | reason |\n|---|---|---|\n"
        + string.Concat(All.Select(each => $"| {each.Requests} | {each.Behavior} | {each.Reason} |\n"));

    /// <summary>The rules that make two responses equal; null if they have an unlisted difference.</summary>
    public static List<Rule>? Explain(string kafka, Exchange exchange)
    {
        (string request, string own, List<Rule> used) = ($"{exchange.Api} {exchange.Request}", exchange.Response, []);
        foreach (Rule rule in Rules.TakeWhile(_ => kafka != own))
        {
            (string, string) before = (kafka, own);
            if (((kafka, own) = rule.Apply(request, kafka, own)) != before)
                used.Add(rule);
        }

        return kafka == own ? used : null;
    }

    /// <summary>Matches the creation of a DENY of one of these operations on a type of resource.</summary>
    private static string Denial(int type, string operations) =>
        $"ResourceType={type} [^}}]*Operation=({operations}) PermissionType=2";
}
