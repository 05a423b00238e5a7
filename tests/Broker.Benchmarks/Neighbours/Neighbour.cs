using System.Text.Json;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Benchmarks.Neighbours;

/// <summary>A kind of idle resource that exists beside the measured operations.</summary>
/// <param name="Name">The column's heading.</param>
/// <param name="BaseCount">How many exist while another kind is grown.</param>
/// <param name="CreateAsync">Creates the given number of them.</param>
internal sealed record Neighbour(string Name, int BaseCount, Func<Testbed, int, Task> CreateAsync)
{
    public const int Growth = 100;
    private const int BaseQueues = 10;

    /// <summary>In the order of creation: bindings need the queues.</summary>
    public static IReadOnlyList<Neighbour> All { get; } =
    [
        new("topics", 50, CreateTopicsAsync),
        new("partitions", 50, CreatePartitionsAsync),
        new("groups", 50, (bed, count) => InParallelAsync(count, i => CreateGroupAsync(bed.Session, i))),
        new("queues", BaseQueues, (bed, count) => InParallelAsync(count, i => DeclareQueueAsync(bed, i))),
        new("exchanges", 20, (bed, count) => InParallelAsync(count, i => DeclareExchangeAsync(bed, i))),
        new("bindings", 20, (bed, count) => InParallelAsync(count, i => BindAsync(bed, i))),
        new("policies", 10, (bed, count) => bed.Admin.Exchanges.ChangePoliciesAsync(new([.. Policies(count)], []))),
        new("acls", 100, CreateAclsAsync),
        new("quotas", 20, (bed, count) => InParallelAsync(count, i => SetQuotaAsync(bed, i))),
        new("users", 5, (bed, count) => InParallelAsync(count, i => CreateUserAsync(bed, i))),
        new("teams", 9, (bed, count) => InParallelAsync(count, i => bed.Admin.Teams.SetAsync(new($"team-{i}.")))),
        new("protections", 20, (bed, count) => InParallelAsync(count, i => ProtectAsync(bed, i))),
        new("connections", 20, (bed, count) => InParallelAsync(count, _ => bed.OpenIdleSessionAsync())),
    ];

    private static Task InParallelAsync(int count, Func<int, Task> create) => Parallel.ForAsync(
        0, count, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (i, _) => await create(i));

    private static async Task CreateTopicsAsync(Testbed bed, int count)
    {
        foreach (string[] names in Enumerable.Range(0, count).Select(i => $"idle-topic-{i}").Chunk(500))
            await bed.Session.CreateTopicsAsync(names);
    }

    private static Task CreatePartitionsAsync(Testbed bed, int count) =>
        bed.Session.CreateTopicsAsync(Enumerable.Range(0, 5).Select(i => $"idle-wide-{i}"), count / 5);

    // A quarter each: empty, classic, and of the consumer protocol with a name or a pattern. All have an offset.
    private static async Task CreateGroupAsync(KafkaSession session, int number)
    {
        string group = $"idle-group-{number}";
        await session.CommitAsync(group, Testbed.Topic, 0);
        if (number % 4 == 1)
            await session.JoinClassicAsync(group);
        else if (number % 4 > 1)
            await session.JoinConsumerAsync(group, Testbed.Topic, byPattern: number % 4 == 3);
    }

    private static Task<bool> DeclareQueueAsync(Testbed bed, int number) =>
        bed.Admin.Exchanges.DeclareQueueAsync(new($"idle-queue-{number}"));

    private static Task<bool> DeclareExchangeAsync(Testbed bed, int number) =>
        bed.Admin.Exchanges.DeclareAsync(new($"idle-exchange-{number}", "topic"));

    private static Task SetQuotaAsync(Testbed bed, int number) => bed.Admin.Quotas.AlterAsync(
        new($"team-{number}"), new Dictionary<string, double?> { [ClientQuota.ProducerByteRate] = 1e6 });

    private static Task CreateUserAsync(Testbed bed, int number) =>
        bed.Admin.Users.SetPasswordAsync($"team-{number}", BrokerProcess.Password);

    private static async Task ProtectAsync(Testbed bed, int number) =>
        await bed.Admin.Protections.AddAsync(new($"team-{number}.", IsPrefix: number % 2 == 0));

    private static Task<bool> BindAsync(Testbed bed, int number) => bed.Admin.Exchanges.BindAsync(new(
        Testbed.Exchange,
        $"idle-queue-{number % BaseQueues}",
        RoutingKey: $"idle.{number}{(number % 2 == 0 ? ".*" : "")}"));

    private static IEnumerable<PolicyDefinition> Policies(int count)
    {
        Dictionary<string, JsonElement> limit = new() { ["max-length"] = JsonSerializer.SerializeToElement(1000) };
        return Enumerable.Range(0, count).Select(i => new PolicyDefinition($"idle-{i}", $"^team-{i}\\.", limit));
    }

    private static async Task CreateAclsAsync(Testbed bed, int count)
    {
        foreach (AclBinding[] acls in Enumerable.Range(0, count).Select(Acl).Chunk(1000))
            await bed.Admin.Acls.CreateAsync(acls);
    }

    // Other users on their own names and on the application's, and the application's user on other names.
    private static AclBinding Acl(int number)
    {
        AclResourceType type = number % 2 == 0 ? AclResourceType.Topic : AclResourceType.Group;
        (string user, string name, AclPatternType pattern) = (number % 5) switch
        {
            0 => ($"team-{number}", $"team-{number}", AclPatternType.Literal),
            1 => ($"team-{number}", $"team-{number}.", AclPatternType.Prefixed),
            2 => ($"team-{number}", Testbed.User, AclPatternType.Prefixed),
            3 => ($"team-{number}", AclBinding.Wildcard, AclPatternType.Literal),
            _ => (Testbed.User, $"team-{number}.", AclPatternType.Prefixed),
        };
        return new($"User:{user}", AclOperation.Read, type, name) { PatternType = pattern };
    }
}
