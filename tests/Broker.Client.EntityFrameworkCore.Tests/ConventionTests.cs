using Broker.Client.EntityFrameworkCore.Tables;
using Broker.Client.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.EntityFrameworkCore.Tests.Scenario;

namespace Broker.Client.EntityFrameworkCore.Tests;

[Trait("Tier", "Default")]
public sealed class ConventionTests(Servers servers)
{
    public static TheoryData<Convention, Engine> Models =>
    [
        .. from convention in Enum.GetValues<Convention>().Where(each => each < Convention.ApplicationKeys)
           from engine in Enum.GetValues<Engine>()
           where engine == Engine.Postgres || convention is < Convention.HiLoFirst or > Convention.IdentityAlways
           select (convention, engine),
    ];

    [Theory, MemberData(nameof(Models))]
    public async Task The_outbox_keeps_the_order_and_the_inbox_applies_once(Convention convention, Engine engine)
    {
        await using Scenario app = await CreateAsync(servers, engine);
        using IHost host = await CreateHostAsync(app, convention);
        string[] versions = [.. Enumerable.Range(1, 11).Select(number => $"{number}")];
        foreach (string version in versions)
        {
            await using ConventionContext db = new(convention, options => app.Configure(options));
            host.Services.GetRequiredService<IOutbox>().Add(db, app.Topic, "key", version);

            // An id that a process takes before it saves says nothing about the order of several processes.
            Assert.True(db.Entry(db.Set<OutboxRecord>().Local.Single()).Property(row => row.Id).IsTemporary);
            await db.SaveChangesAsync(Token);
        }

        await host.StartAsync(Token);
        await using ConventionContext reader = new(convention, options => app.Configure(options));
        await UntilAsync(async () => !await reader.Set<OutboxRecord>().IgnoreQueryFilters().AnyAsync(Token));
        await host.StopAsync(Token);

        Assert.Equal(versions, await app.ValuesAsync());
        Assert.True(await app.Inbox.ApplyOnceAsync(reader, "consumer", "id", () => Task.CompletedTask, Token));
        Assert.False(await app.Inbox.ApplyOnceAsync(reader, "consumer", "id", () => Task.CompletedTask, Token));
        Assert.All(
            reader.GetService<IDesignTimeModel>().Model.FindEntityType(typeof(OutboxRecord))!.GetProperties()
                .Where(each => each.ClrType == typeof(byte[])),
            each => Assert.Null(each.GetMaxLength()));
    }

    [Theory]
    [InlineData(Convention.ApplicationKeys, "would reorder records")]
    [InlineData(Convention.UpperCaseTextLast, "other topics")]
    public async Task A_model_that_overrides_what_the_outbox_needs_fails_the_start(Convention convention, string cause)
    {
        await using Scenario app = await CreateAsync(servers, Engine.Sqlite);
        using IHost host = await CreateHostAsync(app, convention);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync(Token));

        Assert.Contains(cause, error.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData("pool"), InlineData("factory"), InlineData("pooled factory")]
    public async Task Contexts_may_be_pooled_or_come_from_a_factory(string registration)
    {
        await using Scenario app = await CreateAsync(servers, Engine.Postgres);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        IServiceCollection services = registration switch
        {
            "pool" => builder.Services.AddDbContextPool<NotesContext>(Configure),
            "factory" => builder.Services.AddDbContextFactory<NotesContext>(Configure),
            _ => builder.Services.AddPooledDbContextFactory<NotesContext>(Configure),
        };
        services.AddBroker(servers.Cluster.BootstrapServers).AddOutbox<NotesContext>().AddInbox<NotesContext>();
        using IHost host = builder.Build();
        await host.StartAsync(Token);

        foreach (string version in (string[])["1", "2", "3"])
        {
            await using AsyncServiceScope scope = host.Services.CreateAsyncScope();
            await using NotesContext db = registration == "pool"
                ? scope.ServiceProvider.GetRequiredService<NotesContext>()
                : await host.Services.GetRequiredService<IDbContextFactory<NotesContext>>().CreateDbContextAsync(Token);
            host.Services.GetRequiredService<IOutbox>().Add(db, app.Topic, "key", version);
            await db.SaveChangesAsync(Token);
        }

        await app.UntilPendingAsync(0);
        await host.StopAsync(Token);
        Assert.Equal(["1", "2", "3"], await app.ValuesAsync());

        void Configure(DbContextOptionsBuilder options) => app.Configure(options);
    }

    /// <summary>Replaces the scenario's database with one of this model.</summary>
    private async Task<IHost> CreateHostAsync(Scenario app, Convention convention)
    {
        await app.Writer.StopAsync(Token);
        await using ConventionContext db = new(convention, options => app.Configure(options));
        await db.Database.EnsureDeletedAsync(Token);
        await db.Database.EnsureCreatedAsync(Token);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddScoped(_ => new ConventionContext(convention, options => app.Configure(options)))
            .AddBroker(servers.Cluster.BootstrapServers).AddOutbox<ConventionContext>();
        return builder.Build();
    }
}
