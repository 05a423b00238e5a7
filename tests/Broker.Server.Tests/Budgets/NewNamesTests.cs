using Broker.Interop.Tests.Cluster;
using Broker.Protocol;
using Broker.Server.Budgets;
using Broker.Testing;
using Xunit;
using static Broker.Server.Tests.Budgets.BudgetCluster;

namespace Broker.Server.Tests.Budgets;

public sealed class NewNamesTests
{
    private const long Limit = 100_000;
    private const long EntryBytes = 500;

    private static readonly BudgetClient Host = new("rdkafka", "user", "host");

    private readonly StateBudgets _budgets = new(configured: new Dictionary<string, long> { ["groups"] = Limit });

    public static TheoryData<StateKind, string> Kinds => new()
    {
        { StateKind.Offsets, "budget.groups.bytes=60000" },
        { StateKind.PendingMembers, "budget.members.bytes=200000" },
        { StateKind.ConsumerMembers, "budget.members.bytes=200000" },
        { StateKind.ShareMembers, "budget.groups.bytes=40000" },
        { StateKind.TransactionalIds, "budget.transactional.ids.bytes=20000" },
    };

    [Theory]
    [Trait("Tier", "Default")]
    [MemberData(nameof(Kinds))]
    public Task Random_letters_leave_space_for_another_client(StateKind kind, string budget) =>
        FloodAsync(kind, budget, Letters);

    [Theory]
    [Trait("Tier", "Default")]
    [MemberData(nameof(Kinds))]
    public Task Leaked_uuids_leave_space_for_the_uuid_of_another_client(StateKind kind, string budget) =>
        FloodAsync(kind, budget, Uuid);

    [Fact]
    public void Client_ids_that_contain_the_name_are_one_client()
    {
        string? refusal = Fill(Letters, number => Host with { Id = $"consumer-{Letters(number)}-{number}" });

        Assert.Equal(Limit, _budgets.Groups.Used);
        Assert.Contains("has added too many new names", refusal);
    }

    [Theory]
    [InlineData("job-")]
    [InlineData("")]
    public void A_fixed_name_is_admitted_beside_generated_names_of_the_same_client(string prefix)
    {
        Fill(number => prefix + Uuid(number), _ => Host);

        Assert.Null(Add("payments", Host));
    }

    [Fact]
    public void Names_from_before_the_budget_was_half_used_do_not_count()
    {
        for (int number = 0; number < 50; number++)
            Add(Letters(number), Host);
        Fill(number => $"job-{number}", _ => Host);

        Assert.Null(Add("payments", Host));
    }

    [Fact]
    public void Uuids_from_many_addresses_leave_space_for_their_commits_and_for_fixed_names()
    {
        Fill(Uuid, number => Host with { Address = $"host {number}" });

        Assert.Equal(Limit * 106 / 100, _budgets.Groups.Used);
        Assert.Null(_budgets.Groups.Admit(FairShare.Unprefixed, EntryBytes, isExisting: true));
        Assert.Null(Add("payments", Host));
    }

    [Fact]
    public void A_large_client_stops_at_the_limit_of_a_peer()
    {
        _budgets.Groups.SetPeers([new BudgetReport(BudgetLevel.Full, Limit, Limit, new Dictionary<string, long>())]);

        Assert.Contains("full on another broker", Fill(Letters, _ => Host));
        Assert.Null(Add("payments", Host with { User = "other" }));
    }

    private static string Letters(int number) => string.Concat($"{number:D8}".Select(c => (char)(c - '0' + 'k')));

    private static string Uuid(int number) => $"{number:x8}-0b1c-4e5f-8a9b-0c1d2e3f4a5b";

    private static async Task FloodAsync(StateKind kind, string budget, Func<int, string> name)
    {
        await using TestCluster cluster = await StartAsync(1, budget);
        StateFlood flood = await PrepareAsync(cluster);
        int number = 0;
        while (await flood.AddAsAsync("careless", kind, name(++number)) == ErrorCode.None)
            Assert.InRange(number, 1, 200);

        Assert.Equal(ErrorCode.None, await flood.AddAsAsync("other", kind, name(++number)));
        Assert.Equal(ErrorCode.PolicyViolation, await flood.AddAsAsync("careless", kind, name(number + 1)));
    }

    private string? Fill(Func<int, string> name, Func<int, BudgetClient> client) => Enumerable.Range(0, 1000)
        .Select(number => Add(name(number), client(number))).First(refusal => refusal is not null);

    private string? Add(string name, BudgetClient client)
    {
        (string owner, ClientShare share) = (FairShare.OwnerOf(name), _budgets.NewGroups.ShareOf(name, client));
        if (_budgets.Groups.Admit(owner, EntryBytes, isExisting: false, share: share) is { } refusal)
            return refusal;

        _budgets.NewGroups.Count(name, client);
        _budgets.Groups.Add(owner, EntryBytes);
        return null;
    }
}
