using System.Text;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Testing;
using Xunit;
using static Broker.Model.Acls.AclOperation;
using static Broker.Server.Tests.Security.SecuredBench;

namespace Broker.Server.Tests.Security;

/// <summary>Every admin operation enforces its ACLs, and audits. An operation without a rule fails.</summary>
[Trait("Tier", "Default")]
public sealed class AdminAuthorizationTests
{
    private const string DeadLetters = $"{Name}.dlq";
    private const string Redrive = $"{Name}.redrive";
    private const string ReplyQueue = "{'Id':'0b5d2a0e-6f0c-4a55-9d53-1f3f6f1f7c11'}";

    private const string Copy = "{'Topic':'orders','Id':'0b5d2a0e-6f0c-4a55-9d53-1f3f6f1f7c11','SourceCluster':'k',"
        + "'SourceTopic':'0b5d2a0e-6f0c-4a55-9d53-1f3f6f1f7c11','Owner':1}";

    /// <summary>They run in this order on one broker. Each needs all of its ACLs, and no others.</summary>
    private static readonly Rule[] Rules =
    [
        new("CreateQueue", "{'Name':'orders'}", Audits: "CreateQueue", Acls:
        [
            OnTopic(Create), OnTopic(Create, DeadLetters), OnTopic(Write, DeadLetters), OnGroup(AlterConfigs),
            OnGroup(Read),
        ]),
        new("Redrive", "{'Group':'orders'}", Audits: "StartRedrive", Acls:
        [
            OnTransaction(Write) with { ResourceName = Redrive }, OnGroup(Read) with { ResourceName = Redrive },
            OnGroup(Describe), OnGroup(DescribeConfigs), OnTopic(Read, DeadLetters),
        ]),
        new("RedriveRecord", "{'Group':'orders','Partition':0,'Offset':0}", Result: ErrorCode.ResourceNotFound, Acls:
            [OnGroup(Read), OnGroup(DescribeConfigs), OnTopic(Read, DeadLetters)]),
        new("PeekJobs", "{'Group':'orders'}", [OnGroup(Describe), OnTopic(Read)]),
        new("PurgeJobs", "{'Group':'orders'}", [OnGroup(Read), OnTopic(Read)], Audits: "PurgeJobs"),
        new("ConfigureQueue", "{'Name':'orders','Configs':{'broker.backlog.max.records':'9'}}", Acls:
            [OnGroup(AlterConfigs), OnTopic(AlterConfigs)], Audits: "AlterConfigs"),
        new("ConfigureQueue", "{'Name':'orders','Configs':{'broker.queue.unused.expiry.ms':'9000000'}}", Acls:
        [
            OnGroup(AlterConfigs), OnTopic(AlterConfigs), OnGroup(Delete), OnTopic(Delete),
            OnTopic(Delete, DeadLetters),
        ]),
        new("CreateQueue", "{'Name':'brief','Configs':{'broker.queue.unused.expiry.ms':'9000000'}}", Acls:
        [
            OnTopic(Create, "brief"), OnTopic(Delete, "brief"),
            .. new[] { Create, Write, Delete }.Select(each => OnTopic(each, "brief.dlq")),
            .. new[] { AlterConfigs, Read, Delete }.Select(each => OnGroup(each) with { ResourceName = "brief" }),
        ]),
        new("DeleteQueue", "{'Name':'orders'}", Audits: "DeleteQueue", Acls:
            [OnGroup(Delete), OnGroup(AlterConfigs), OnTopic(Delete), OnTopic(Delete, DeadLetters)]),
        new("ApplySafeDefaults", "{'Group':'orders'}", Audits: "CreateTopic", Acls:
            [OnGroup(AlterConfigs), OnTopic(Create, DeadLetters), OnTopic(Write, DeadLetters)]),
        new("PlanTopicRestore", "{'Topic':'orders','NewName':'copy'}", Result: ErrorCode.ResourceNotFound, Acls:
            [OnCluster(Alter), OnTopic(Read), OnTopic(Create, "copy")]),
        new("StartTopicRestore", "{'Topic':'orders','NewName':'copy'}", Result: ErrorCode.ResourceNotFound, Acls:
            [OnCluster(Alter), OnTopic(Read), OnTopic(Create, "copy")]),
        new("ListTopicRestores", "{'Topic':'orders.dlq'}", [OnTopic(Describe, DeadLetters)]),
        new("ListBackups", "{}", [OnCluster(Describe)], ErrorCode.ResourceNotFound),
        new("CreateBackup", "{}", [OnCluster(Alter)], ErrorCode.ResourceNotFound),
        new("PinBackup", "{'Point':1,'IsPinned':true}", [OnCluster(Alter)], ErrorCode.ResourceNotFound),
        new("ListTopicCopies", "{}", []),
        new("ChangeTopicCopies", $"{{'Action':'Claim','Copies':[{Copy}]}}", Acls:
            [OnTopic(Write), OnTopic(Alter), OnTopic(Delete)]),
        new("DescribeQueueUsage", "{'Group':'orders'}", [OnGroup(Describe)]),
        new("ListQueues", "{}", []),
        new("ListLags", "{}", []),
        new("ListLags", "{'Group':'orders'}", [OnGroup(Describe)]),
        new("DescribeQueueName", "{'Name':'orders'}", []),
        new("ReleaseJobs", "{'Group':'orders','HeldMs':1000}", [OnGroup(Read)], Audits: "ReleaseJobs"),
        new("ListAccessDependencies", "{}", [OnCluster(Describe)]),
        new("RotatePassword", "{'User':'app','Password':'b'}", [OnCluster(Alter)], Audits: "RotatePassword"),
        new("DescribePasswords", "{}", [OnCluster(Describe)]),
        new("FinishRotation", "{'User':'app'}", [OnCluster(Alter)], Audits: "FinishRotation"),
        new("DescribeVisibility", "{'Prefixes':[]}", []),
        new("SetTeam", "{'Limits':{'Prefix':'red.'}}", [OnCluster(Alter)], Audits: "SetTeam"),
        new("ListTeams", "{}", []),
        new("RemoveTeam", "{'Prefix':'red.'}", [OnCluster(Alter)], Audits: "RemoveTeam"),
        new("TrimQueue", "{'Name':'none'}", [OnTopic(Delete, "none")], ErrorCode.UnknownTopicOrPartition),
        new("AddProtection", "{'Protection':{'Name':'p'}}", [OnTopic(Alter, "p")], Audits: "AddProtection"),
        new("ListProtections", "{}", []),
        new("ReviewChanges", "{'Changes':[{'Action':'delete','Kind':'topic','Name':'p'}]}", [OnTopic(Describe, "p")]),
        new("RemoveProtection", "{'Protection':{'Name':'p'}}", [OnTopic(Alter, "p")], Audits: "RemoveProtection"),
        new("DeclareVirtualHost", "{'Definition':{'Name':'v'}}", [OnCluster(Alter)], Audits: "DeclareVirtualHost"),
        new("DeclareExchange", "{'Definition':{'Name':'x','Type':'topic','VirtualHost':'v'}}", Acls:
            [OnTopic(Create, "exchange:v.x")], Audits: "DeclareExchange"),
        new("DeclareQueue", "{'Definition':{'Name':'q','VirtualHost':'v'}}", Audits: "DeclareQueue", Acls:
            [OnTopic(Create, "v.q"), OnGroup(AlterConfigs) with { ResourceName = "v.q" }]),
        new("Bind", "{'Definition':{'Source':'x','Destination':'q','VirtualHost':'v'}}", Audits: "Bind", Acls:
            [OnTopic(Read, "exchange:v.x"), OnTopic(Write, "v.q")]),
        new("RouteMessage", "{'Exchange':'x','VirtualHost':'v'}", [OnTopic(Write, "exchange:v.x")]),
        new("PublishMessage", "{'Exchange':'x','RoutingKey':'k','VirtualHost':'v'}", [OnTopic(Write, "exchange:v.x")]),
        new("PublishMessage", "{'Exchange':'','RoutingKey':'brief'}", [OnTopic(Write, "brief")]),
        new("ListDefinitions", "{}", []),
        new("ChangePolicies", "{'Set':[{'Name':'p','Pattern':'z','Definition':{'expires':9}}],'Delete':[]}", Acls:
            [OnCluster(Alter)], Audits: "SetPolicy"),
        new("ChangePolicies", "{'Set':[],'Delete':[{'Name':'p'}]}", [OnCluster(Alter)], Audits: "DeletePolicy"),
        new("Unbind", "{'Source':'x','Destination':'q','VirtualHost':'v'}", Audits: "Unbind", Acls:
            [OnTopic(Read, "exchange:v.x"), OnTopic(Write, "v.q")]),
        new("DeleteDeclaredQueue", "{'Name':'q','VirtualHost':'v'}", Audits: "DeleteQueue", Acls:
        [
            OnTopic(Delete, "v.q"),
            .. new[] { AlterConfigs, Delete }.Select(each => OnGroup(each) with { ResourceName = "v.q" }),
        ]),
        new("DeleteExchange", "{'Name':'x','VirtualHost':'v'}", Audits: "DeleteExchange", Acls:
            [OnTopic(Delete, "exchange:v.x")]),
        new("DeleteVirtualHost", "{'Name':'v'}", [OnCluster(Alter)], Audits: "DeleteVirtualHost"),
        new("OpenReplyQueue", ReplyQueue, Audits: "CreateQueue", Acls:
        [
            .. new[] { OnTopic(Create), OnTopic(Read), OnGroup(Read) }
                .Select(each => each with { ResourceName = "temp-queue.", PatternType = AclPatternType.Prefixed }),
        ]),
        new("CloseReplyQueue", ReplyQueue, []),
        new("SendReply", "{'ReplyTo':'orders.dlq'}", [OnTopic(Write, DeadLetters)]),
        new("SendReply", "{'ReplyTo':'brief','RequestTopic':'orders'}", [OnTopic(Write, "brief")]),
        new("TraceMessage", "{'Value':'a','From':0,'Topics':['brief']}", [OnTopic(Read, "brief")]),
        new("ListConnections", "{}", [OnCluster(Describe)]),
        new("CloseConnection", "{'Id':'1-0-0'}", [OnCluster(Alter)], ErrorCode.ResourceNotFound),
        new("CloseConnection", "{'Id':'1-0-0','ValidateOnly':true}", [OnCluster(Describe)], ErrorCode.ResourceNotFound),
        new("DescribeReplication", "{'Topic':'brief'}", [OnCluster(Describe), OnTopic(Describe, "brief")]),
        new("SetReplicationFactor", "{'Topic':'brief','ReplicationFactor':1}", Audits: "SetReplicationFactor", Acls:
            [OnCluster(Alter), OnTopic(Describe, "brief")]),
        new("SetReplicationFactor", "{'Topic':'brief','ReplicationFactor':1,'ValidateOnly':true}", Acls:
            [OnCluster(Describe), OnTopic(Describe, "brief")]),
        new("CheckHealth", "{}", [OnCluster(Describe)]),
        new("CanStop", "{'Brokers':[1]}", [OnCluster(Describe)]),
        new("ListUnconfirmedBrokers", "{}", []),
        new("DescribeLinks", "{}", [OnCluster(Describe)]),
        new("DescribeReplicas", "{'Partitions':[]}", [OnCluster(Describe)]),
        new("DescribeDiagnostics", "{'Broker':1}", [OnCluster(Describe), OnCluster(DescribeConfigs)]),
        new("DescribeDrain", "{'Broker':1}", [OnCluster(Describe)]),
        new("StartDrain", "{'Broker':1}", [OnCluster(AlterConfigs), OnCluster(Alter)], ErrorCode.InvalidConfig),
        new("CancelDrain", "{'Broker':1}", [OnCluster(AlterConfigs)], Audits: "CancelDrain"),
    ];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_operation_needs_exactly_its_ACLs()
    {
        using var audit = new AuditLines();
        TestClusterOptions options = new()
        {
            Brokers = 1,
            Loggers = audit,
            Settings = { ["authorizer.class.name"] = "StandardAuthorizer", ["super.users"] = "User:ANONYMOUS" },
        };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        await root.Users.SetPasswordAsync("app", "a", token: Token);
        AdminService admin = cluster[1].Node.Services!.Admin;
        Assert.Empty(admin.Names.Except(Rules.Select(rule => rule.Operation)));

        int users = 0;
        foreach (Rule rule in Rules)
        {
            foreach (AclBinding missing in rule.Acls)
            {
                ErrorCode code = await RunAsync(rule.Operation, rule.Request, [.. rule.Acls.Except([missing])]);
                Assert.True($"{code}".Contains("AuthorizationFailed"), $"{rule.Operation} without {missing}: {code}");
                AssertAudited("denied", "");
            }

            Assert.Equal(ErrorCode.InvalidRequest, await RunAsync(rule.Operation, "null", rule.Acls));
            Assert.Equal((rule, rule.Result), (rule, await RunAsync(rule.Operation, rule.Request, rule.Acls)));
            if (rule.Audits is { } action)
                AssertAudited("changed", action);
        }

        void AssertAudited(string kind, string text) => Assert.Contains(
            audit.Lines, line => line.Contains($"{kind} principal=\"User:u{users}\"") && line.Contains(text));

        async Task<ErrorCode> RunAsync(string operation, string request, AclBinding[] acls)
        {
            Principal user = new($"u{++users}");
            await root.Acls.CreateAsync([.. acls.Select(acl => acl with { Principal = $"{user}" })], Token);
            try
            {
                CallContext call = new(user, "127.0.0.1", "", "", Token) { Timeout = options.Timeout };
                await admin.RunAsync(call, operation, Encoding.UTF8.GetBytes(request.Replace('\'', '"')));
                return ErrorCode.None;
            }
            catch (AdminException e)
            {
                return e.Code;
            }
        }
    }

    /// <param name="Result">With all of the ACLs.</param>
    /// <param name="Audits">The action that a change writes to the audit log.</param>
    private sealed record Rule(
        string Operation, string Request, AclBinding[] Acls, ErrorCode Result = default, string? Audits = null);
}
