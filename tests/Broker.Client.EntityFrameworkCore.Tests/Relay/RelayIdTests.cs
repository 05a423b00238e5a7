using Broker.Client.EntityFrameworkCore.Tables;
using Broker.Model.Acls;
using Broker.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.EntityFrameworkCore.Tests.Scenario;

namespace Broker.Client.EntityFrameworkCore.Tests.Relay;

[Trait("Tier", "Default")]
public sealed class RelayIdTests(Servers servers) : IAsyncLifetime
{
    private TestCluster _cluster = null!;
    private Scenario _app = null!;

    private ClientOptions User => _cluster.ClientOptions with
    {
        Sasl = _cluster.Security!.Admin with { Username = "checkout", Password = "secret" },
    };

    public async ValueTask InitializeAsync()
    {
        _cluster = await TestCluster.StartSecureAsync(new TestClusterOptions { Brokers = 1 }, Token);
        _app = await CreateAsync(servers, Engine.Sqlite, _cluster, "billing.eu.orders");
        await _app.Client.Users.SetPasswordAsync("checkout", "secret", token: Token);
        await GrantAsync("billing.", AclResourceType.Topic);
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("outbox-", "")]
    [InlineData("billing.", "billing.")]
    [InlineData("billing.eu", "billing.eu.")]
    [InlineData("checkout.", "checkout.")]
    public async Task The_id_fits_the_prefix_that_the_user_may_write(string granted, string prefix)
    {
        await GrantAsync(granted);
        await GrantAsync("", operation: AclOperation.Describe);

        await _app.StartAsync(client: User);
        await PublishAsync("first");

        Assert.Equal([prefix + await PlainIdAsync()], await IdsAsync());
        Assert.Equal(["first"], await _app.ValuesAsync());
    }

    [Theory, InlineData(null, "prefix 'outbox-'"), InlineData("relay", "id 'relay'")]
    public async Task A_missing_permission_fails_the_start(string? configured, string remedy)
    {
        await GrantAsync(configured is null ? "payroll." : "billing.");

        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => _app.StartAsync(options => options with { TransactionalId = configured }, client: User));

        Assert.Contains(remedy, error.Message, StringComparison.Ordinal);
        await _app.StartAsync(options => options with { Relay = false }, client: User);
    }

    [Fact]
    public async Task A_relay_of_an_earlier_release_is_fenced()
    {
        await GrantAsync("billing.");
        await using (NotesContext db = _app.Open())
        {
            db.Add(new OutboxLease { Id = 1, OutboxId = Guid.NewGuid() });
            await db.SaveChangesAsync(Token);
        }

        string id = await PlainIdAsync();
        await GrantAsync(id);
        await using var old = _app.Client.CreateProducer<string, string>(new() { TransactionalId = id });
        IBrokerTransaction paused = await old.BeginTransactionAsync(Token);
        await old.SendAsync(_app.Topic, "k", "stale", Token);

        await _app.StartAsync(client: User);
        await PublishAsync("new");

        await Assert.ThrowsAsync<RequestException>(() => paused.CommitAsync(Token));
        Assert.Equal(["new"], await _app.ValuesAsync());
    }

    [Fact]
    public async Task Relays_keep_one_id_when_the_ACLs_allow_more_and_change_it_when_they_must()
    {
        await GrantAsync("billing.");
        IHost first = await _app.StartAsync(client: User);
        await PublishAsync("first");
        await GrantAsync("outbox-");
        await _app.StartAsync(client: User);
        await first.StopAsync(Token);
        await PublishAsync("second");
        Assert.Equal([$"billing.{await PlainIdAsync()}"], await IdsAsync());

        AclFilter team = new() { ResourceType = AclResourceType.TransactionalId, ResourceName = "billing." };
        await _app.Client.Acls.DeleteAsync([team], Token);
        await PublishAsync("third");

        Assert.Contains(await PlainIdAsync(), await IdsAsync());
        Assert.Equal(["first", "second", "third"], await _app.ValuesAsync());
    }

    [Fact]
    public async Task The_host_starts_while_the_cluster_is_down()
    {
        await GrantAsync("billing.");
        await _cluster[1].StopAsync();

        await _app.StartAsync(client: User);
        await _cluster.HealAsync(Token);
        await PublishAsync("first");

        Assert.Equal(["first"], await _app.ValuesAsync());
    }

    private async Task GrantAsync(
        string prefix,
        AclResourceType type = AclResourceType.TransactionalId,
        AclOperation operation = AclOperation.Write)
    {
        AclBinding acl = prefix is ""
            ? new("User:checkout", operation, type, "*")
            : new("User:checkout", operation, type, prefix) { PatternType = AclPatternType.Prefixed };
        await _app.Client.Acls.CreateAsync([acl], Token);
    }

    private async Task PublishAsync(string value)
    {
        await _app.SaveAsync("k", value);
        await _app.UntilPendingAsync(0);
    }

    private async Task<string> PlainIdAsync()
    {
        await using NotesContext db = _app.Open();
        return $"outbox-{(await db.Set<OutboxLease>().SingleAsync(Token)).OutboxId:N}";
    }

    private async Task<IEnumerable<string>> IdsAsync() =>
        (await _app.Client.Transactions.ListAsync(Token)).Select(each => each.Id);
}
