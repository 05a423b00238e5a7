using Xunit;

namespace Broker.Client.Analyzers.Tests;

public sealed class RecordLossFixesTests
{
    [Theory]
    [InlineData(
        "await foreach (var batch in injected.ReadAsync(token).Where(r => r.HasKey).Chunk(9)) await Save(batch);",
        "injected.ReadBatchesAsync(token).SelectMany(batch => batch.Where(r => r.HasKey).Chunk(9)))")]
    [InlineData(
        "await foreach (var x in c.ReadAsync().Chunk(9)) { await Save(x); await c.CommitAsync(); }",
        "new() { GroupId = name, AutoCommit = false }")]
    [InlineData(
        """
        await foreach (var x in c.ReadAsync().Take(90).Chunk(9))
            await Save(x); // slow
        """,
        """
        {
            await Save(x); // slow
            await c.CommitAsync();
        }
        """)]
    [InlineData(
        "var page = await c.ReadAsync().Take(9).ToListAsync(); await Save(page); return page.Count;",
        "await Save(page);\nawait c.CommitAsync(); return")]
    [InlineData(
        """
        var own = client.CreateConsumer<string, string>(options);
        foreach (var r in await own.ReadAsync().Take(9).ToArrayAsync()) await Save(r);
        """,
        "(options with { AutoCommit = false })")]
    [InlineData("await Save(await c.ReadAsync().Take(9).ToListAsync());", "ToListAsync());\nawait c.CommitAsync();")]
    [InlineData("await foreach (var r in c.ReadAsync()) _ = Task.Run(() => Save(r));", ") await Task.Run(")]
    [InlineData("_ = p.SendAsync(name, null, name);", "\nawait p.SendAsync(")]
    [InlineData("var unused = raw.SendAsync(null);", "\nawait raw.SendAsync(null);")]
    [InlineData("raw.EnqueueAsync(null);", "\nawait await raw.")]
    [InlineData("await raw.EnqueueAsync(null);", "\nawait await raw.")]
    [InlineData(
        """
        static Task Send()
        {
            if (name is null) return Task.CompletedTask;
            raw.SendAsync(null);
            return Task.CompletedTask;
        }
        """,
        """
        static async Task Send()
        {
            if (name is null) return;
            await raw.SendAsync(null);
        }
        """)]
    [InlineData(
        "await c.ConsumeAsync((r, _) => { raw.SendAsync(null); return Task.CompletedTask; });",
        "async (r, _) => { await raw.SendAsync(null); }")]
    [InlineData("await foreach (var r in c.ReadAsync()) _ = p.PostAsync(name, null, name);", ") await p.SendAsync(")]
    [InlineData("await foreach (var r in c.ReadAsync()) await p.PostAsync(name, null, name);", "await p.SendAsync(")]
    [InlineData(
        "await c.ConsumeAsync((r, _) => p.PostAsync(name, null, name).AsTask());",
        "=> p.SendAsync(name, null, name));")]
    [InlineData(
        "await foreach (var b in c.ReadBatchesAsync()) { foreach (var r in b) await p.PostAsync(name, null, name); }",
        "name);\nawait p.FlushAsync(); }")]
    public async Task The_fixed_code_compiles_and_is_not_reported(string code, string expected)
    {
        Snippet? result = await Snippet.Of(Snippet.Member + code).FixAsync();

        Assert.NotNull(result);
        string text = await result.TextAsync();
        Assert.True(text.Contains(expected, StringComparison.Ordinal), text);
        Assert.Empty(await result.AnalyzeAsync());
    }

    [Theory]
    [InlineData("void Send() => raw.SendAsync(null);")]
    [InlineData("lock (list) raw.SendAsync(null);")]
    [InlineData("list.ForEach(x => raw.SendAsync(null));")]
    [InlineData("var page = await injected.ReadAsync().Take(9).ToListAsync(); await Save(page);")]
    [InlineData("var page = await c.ReadAsync().Take(9).ToListAsync(); list.Add(page);")]
    [InlineData("var page = await c.ReadAsync().Take(9).ToListAsync(); await c.CommitAsync(); await Save(page);")]
    [InlineData("var page = await c.ReadAsync().Take(9).ToListAsync(); await c.ConsumeAsync((r, _) => Save(r));")]
    [InlineData("var page = await c.ReadBatchesAsync().SelectMany(b => b).Take(9).ToListAsync(); await Save(page);")]
    [InlineData("var page = await c.ReadAsync().Take(9).ToListAsync(); using var w = Console.Out; w.Write(page);")]
    [InlineData("while (true) try { var page = await c.ReadAsync().ToListAsync(); await Save(page); } catch { }")]
    [InlineData("""
        var q = Channel.CreateUnbounded<Record>();
        for (int i = 0; i < 4; i++)
            list.Add(Task.Run(async () => { await foreach (var x in q.Reader.ReadAllAsync()) await Save(x); }));
        await foreach (var r in c.ReadAsync()) await q.Writer.WriteAsync(r);
        """)]
    [InlineData("""
        var q = Channel.CreateBounded<Record>(9);
        list.Add(Task.Run(async () => { await foreach (var x in q.Reader.ReadAllAsync()) await Save(x); }));
        await foreach (var r in c.ReadAsync()) q.Writer.TryWrite(r);
        """)]
    public async Task No_fix_is_offered_that_would_hide_a_loss_or_fail_to_compile(string code) =>
        Assert.Null(await Snippet.Of(Snippet.Member + code).FixAsync());
}
