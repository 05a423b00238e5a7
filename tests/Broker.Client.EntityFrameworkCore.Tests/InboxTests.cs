using Broker.Client.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.EntityFrameworkCore.Tests.Scenario;

namespace Broker.Client.EntityFrameworkCore.Tests;

public sealed class InboxTests(Servers servers)
{
    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task Concurrent_deliveries_apply_a_record_once_for_each_consumer(Engine engine)
    {
        await using Scenario app = await CreateAsync(servers, engine);
        string[] consumers = ["a", "a", "b", "a", "b", "a"];

        bool[] applied = await Task.WhenAll(consumers.Select(name => Task.Run(() => ApplyAsync(app, name))));

        await using NotesContext db = app.Open();
        Assert.Equal(2, applied.Count(each => each));
        Assert.Equal(["a", "b"], db.Notes.Select(note => note.Text).ToList().Order());
        Assert.Equal(2, db.Set<OutboxRecord>().Count());
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_failed_attempt_changes_nothing_and_does_not_count(Engine engine)
    {
        await using Scenario app = await CreateAsync(servers, engine);
        await using NotesContext db = app.Open();

        // The handler's own key violation must not be mistaken for a duplicate delivery.
        await Assert.ThrowsAsync<DbUpdateException>(() => app.Inbox.ApplyOnceAsync(db, "a", "1", ConflictAsync, Token));
        Assert.Empty(db.Notes);
        Assert.True(await app.Inbox.ApplyOnceAsync(db, "a", "1", () => db.AddRangeAsync(new Note("retry")), Token));
        Assert.Equal("retry", Assert.Single(db.Notes).Text);

        async Task ConflictAsync()
        {
            await db.Database.ExecuteSqlAsync($"""INSERT INTO "Notes" ("Id", "Text") VALUES (7, 'first')""", Token);
            db.Add(new Note("second", 7));
        }
    }

    [Fact]
    public async Task Changes_outside_the_callback_are_refused()
    {
        await using Scenario app = await CreateAsync(servers, Engine.Sqlite);
        await using NotesContext db = app.Open();
        db.Add(new Note("early"));

        await Assert.ThrowsAsync<InvalidOperationException>(
            () => app.Inbox.ApplyOnceAsync(db, "a", "1", () => Task.CompletedTask, Token));
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task Only_expired_entries_are_deleted(Engine engine)
    {
        await using Scenario app = await CreateAsync(servers, engine);
        await using NotesContext db = app.Open();
        db.AddRange(Aged("expired", 31), Aged("kept", 29));
        await db.SaveChangesAsync(Token);

        await app.Writer.Services.GetServices<IHostedService>().OfType<InboxCleaner>().Single().CleanAsync(Token);

        Assert.True(await ApplyAsync(app, "expired"));
        Assert.False(await ApplyAsync(app, "kept"));

        static InboxEntry Aged(string consumer, int days) => new()
        {
            Id = Inbox.KeyOf(consumer, "1"),
            AppliedAt = DateTimeOffset.UtcNow.AddDays(-days).ToUnixTimeMilliseconds(),
        };
    }

    [Fact]
    public void Record_ids_and_their_stored_form_are_stable()
    {
        ConsumedRecord<string, string> record = new()
        {
            Partition = new("orders", 2),
            Offset = new(5),
            Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(9),
            Headers = [new("outbox-id", [.. "orders/abc"u8])],
        };

        Assert.Equal("orders/abc", RecordIds.Of(record));
        Assert.Equal("orders/2/5/9", RecordIds.Of(record with { Headers = [] }));
        Assert.Equal("lines/0/5/9", RecordIds.Of(record with { Partition = new("lines", 0) }));
        Assert.Equal(new Guid("6e28782a2f7349b982eda127e5cf167d"), Inbox.KeyOf("pay", "orders/abc"));
    }

    private static async Task<bool> ApplyAsync(Scenario app, string consumer)
    {
        await using NotesContext db = app.Open();
        return await app.Inbox.ApplyOnceAsync(db, consumer, "1", SaveAsync, Token);

        Task SaveAsync()
        {
            app.Outbox.Add(db, app.Topic, "k", consumer);
            return db.AddRangeAsync(new Note(consumer));
        }
    }
}
