using Microsoft.CodeAnalysis;
using Xunit;

namespace Broker.Client.Analyzers.Tests;

public sealed class RecordLossAnalyzerTests
{
    [Theory]
    [InlineData("await foreach (var x in c.ReadAsync().Chunk(9)) await Save(x);")]
    [InlineData("await c.ReadAsync().Take(9).ToListAsync();")]
    [InlineData("await injected.ReadAsync().Where(r => r.HasKey).Select(r => r.Value).ToArrayAsync();")]
    [InlineData("await injected?.ReadAsync().ToArrayAsync().AsTask();")]
    [InlineData("await c.ReadBatchesAsync().SelectMany(b => b).Chunk(9).ToListAsync();")]
    [InlineData("await AsyncEnumerable.ToDictionaryAsync(c.ReadAsync(), r => r.Key);")]
    [InlineData("var all = c.ReadAsync(); var some = all.Take(9); await some.ToHashSetAsync();")]
    [InlineData("var all = c.ReadAsync(); all = all.Take(9); await all.ToListAsync();")]
    [InlineData("_ = from r in c.ReadAsync() orderby r.Key select r;")]
    [InlineData("await (from r in c.ReadAsync() where r.HasKey select r).ToListAsync();")]
    [InlineData("_ = c.ReadAsync().GroupBy(r => r.Key);")]
    [InlineData("c.ReadAsync().ToBlockingEnumerable().Take(9).ToList();")]
    [InlineData("await Parallel.ForEachAsync(c.ReadAsync(), async (r, _) => await Save(r));")]
    [InlineData("await c.ReadAsync().Take(9).ToListAsync(); await c.CommitAsync();")]
    [InlineData("await client.CreateConsumer<string, string>(options).ReadAsync().ToListAsync();")]
    [InlineData("Read().Chunk(9); IAsyncEnumerable<Record> Read() => c.ReadAsync();")]
    [InlineData("Use(c.ReadAsync()); void Use(IAsyncEnumerable<Record> all) => all.Chunk(9);")]
    [InlineData("class Job(IBrokerConsumer<string, string> own) { object Run() => own.ReadAsync().Chunk(9); }")]
    public Task Buffering_operators_are_reported(string code) => ExpectAsync(code, "BRK0001");

    [Theory]
    [InlineData("await foreach (var r in c.ReadAsync()) await pipe.Writer.WriteAsync(r);")]
    [InlineData("await foreach (var r in c.ReadAsync().ConfigureAwait(false)) pipe.Writer.TryWrite(r.Value);")]
    [InlineData("await foreach (var r in c.ReadAsync()) { var item = (r.Key, r.Value); list.Add(item); }")]
    [InlineData("await foreach (var r in c.ReadAsync()) if (r.Value is { } value) list.Add(value);")]
    [InlineData("await foreach (var r in c.ReadAsync()) { list.Add(r); if (list.Count > 9) list.Clear(); }")]
    [InlineData("await foreach (var r in c.ReadAsync()) { list.Add(r); if (list.Count < 9) continue; list.Clear(); }")]
    [InlineData("await foreach (var b in c.ReadBatchesAsync()) foreach (var r in b) pipe.Writer.TryWrite(r);")]
    [InlineData("await foreach (var r in c.ReadAsync()) pipe.Writer.TryWrite(await Task.FromResult(r));")]
    [InlineData("await foreach (var r in c.ReadAsync()) list.Add(Save(r));")]
    [InlineData("await foreach (var r in c.ReadAsync()) _ = Save(r);")]
    [InlineData("await foreach (var r in c.ReadAsync()) _ = Task.Run(() => Save(r));")]
    [InlineData("await foreach (var r in c.ReadAsync()) _ = Task.Run(async () => { await Save(r); });")]
    [InlineData("await foreach (var r in c.ReadAsync()) ThreadPool.QueueUserWorkItem(_ => save(r.Value));")]
    [InlineData("await c.ConsumeAsync((r, t) => pipe.Writer.WriteAsync(r, t).AsTask());")]
    [InlineData("await c.ConsumeAsync(Keep); async Task Keep(Record r, CancellationToken t) => list.Add(r);")]
    [InlineData("var e = c.ReadAsync().GetAsyncEnumerator(); while (await e.MoveNextAsync()) list.Add(e.Current);")]
    [InlineData("""
        class Handler : IRecordHandler<string, string>
        {
            public async Task HandleAsync(Record r, CancellationToken t) => await pipe.Writer.WriteAsync(r);
        }
        """)]
    public Task Deferred_records_are_reported(string code) => ExpectAsync(code, "BRK0002");

    [Theory]
    [InlineData("p.SendAsync(name, null, name);")]
    [InlineData("_ = p.PostAsync(name, null, name).AsTask();")]
    [InlineData("p?.SendBatchAsync([]).ConfigureAwait(false);")]
    [InlineData("var unused = raw.SendAsync(null);")]
    [InlineData("await raw.EnqueueAsync(null);")]
    [InlineData("_ = p.SendAsync(name, null, name); await p.FlushAsync();")]
    [InlineData("list.ForEach(x => p.SendAsync(name, null, name));")]
    [InlineData("list.ForEach(async x => await p.SendAsync(name, null, name));")]
    [InlineData("_ = Task.Run(() => p.SendAsync(name, null, name));")]
    [InlineData("_ = Task.Run(async () => { await p.SendAsync(name, null, name); });")]
    [InlineData("await foreach (var r in c.ReadAsync()) _ = p.SendAsync(name, r.Key, r.Value);")]
    [InlineData("List<Task> sent = []; sent.Add(p.SendAsync(name, null, name));")]
    [InlineData("list.Select(x => p.SendAsync(name, null, name)).ToList();")]
    [InlineData("void Send() => p.SendAsync(name, null, name);")]
    public Task Unawaited_sends_are_reported(string code) => ExpectAsync(code, "BRK0003");

    [Theory]
    [InlineData("var p = client.CreateProducer<string, string>(); await p.PostAsync(name, null, name);")]
    [InlineData("""
        var p = client.CreateProducer<string, string>();
        await p.PostAsync(name, null, name);
        _ = p.FlushAsync();
        """)]
    [InlineData("await foreach (var r in c.ReadAsync()) await p.PostAsync(name, null, name); await p.FlushAsync();")]
    [InlineData("await c.ConsumeAsync((r, _) => p.PostAsync(name, null, name).AsTask());")]
    [InlineData("""
        await foreach (var r in injected.ReadAsync())
        {
            await p.PostAsync(name, null, name);
            await injected.CommitAsync();
            await p.FlushAsync();
        }
        """)]
    public Task Unflushed_posts_are_reported(string code) => ExpectAsync(code, "BRK0004");

    [Theory]
    [InlineData("await foreach (var r in c.ReadAsync().Where(r => r.HasKey).Take(9)) await Save(r);")]
    [InlineData("await foreach (var b in c.ReadBatchesAsync()) await Save(b.OrderBy(r => r.Key).ToList());")]
    [InlineData("(await c.ReadBatchesAsync().FirstAsync()).ToList();")]
    [InlineData("jobs.ReadAsync().Chunk(9); client.CreateConsumer().ReadAsync().Chunk(9);")]
    [InlineData("client.CreateConsumer<string, string>().ReadAsync().Chunk(9);")]
    [InlineData("client.CreateConsumer<string, string>(new() { MaxBatchRecords = 9 }).ReadAsync().Chunk(9);")]
    [InlineData("client.CreateConsumer<string, string>(options with { AutoCommit = false }).ReadAsync().Chunk(9);")]
    [InlineData("await injected.ReadUntilAsync(null).ToListAsync();")]
    [InlineData("injected.ReadAsync().Chunk(9); injected.StoreOffset(default, default);")]
    [InlineData("""
        class Job
        {
            static readonly ConsumerOptions Manual = new() { GroupId = name, AutoStoreOffsets = false };
            IBrokerConsumer<string, string> _own = null;
            Job() => _own = client.CreateConsumer<string, string>(Manual with { Rack = name });
            object Run() => Read(this._own);
            object Read(IBrokerConsumer<string, string> from) => from.ReadAsync().Chunk(9);
        }
        """)]
    [InlineData("IAsyncEnumerable<int> a = null, b = a.Take(1); a = b; a.Chunk(9);")]
    [InlineData("await foreach (var r in c.ReadAsync()) { await Save(r); list.Add(r); }")]
    [InlineData("await foreach (var r in c.ReadAsync()) { save(r.Value); list.Add(r.Offset); _ = Task.Delay(1); }")]
    [InlineData("await foreach (var r in c.ReadAsync()) list.Add(await p.SendAsync(name, r.Key, r.Value));")]
    [InlineData("await foreach (var b in c.ReadBatchesAsync()) { List<Record> own = []; own.AddRange(b); }")]
    [InlineData("await foreach (var b in c.ReadBatchesAsync()) { list.Clear(); foreach (var r in b) list.Add(r); }")]
    [InlineData("""
        await foreach (var r in c.ReadAsync())
        {
            TaskCompletionSource done = new();
            await pipe.Writer.WriteAsync((r, done));
            await done.Task;
        }
        """)]
    [InlineData("var sent = p.SendAsync(name, null, name); await sent; await await raw.EnqueueAsync(null);")]
    [InlineData("await Task.WhenAll(list.Select(x => p.SendAsync(name, null, name)));")]
    [InlineData("List<Task> sent = []; sent.Add(p.SendAsync(name, null, name)); await Task.WhenAll(sent);")]
    [InlineData("p.SendAsync(name, null, name).GetAwaiter().GetResult();")]
    [InlineData("await Task.Run(async () => await p.SendAsync(name, null, name));")]
    [InlineData("_ = Task.Run(async () => { try { await p.SendAsync(name, null, name); } catch { save(name); } });")]
    [InlineData("var t = await p.BeginTransactionAsync(); _ = p.SendAsync(name, null, name); await t.CommitAsync();")]
    [InlineData("await p.PostAsync(name, null, name);")]
    [InlineData("_ = p.PostAsync(name, null, name); await p.FlushAsync();")]
    [InlineData("await using var p = client.CreateProducer<string, string>(); await p.PostAsync(name, null, name);")]
    [InlineData("using (var p = client.CreateProducer<string, string>()) await p.PostAsync(name, null, name);")]
    [InlineData("var p = client.CreateProducer<string, string>(); list.Add(p); await p.PostAsync(name, null, name);")]
    [InlineData(
        "await foreach (var r in c.ReadAsync()) { await p.PostAsync(name, null, name); await p.FlushAsync(); }")]
    [InlineData("await injected.TransformAsync(p, (r, _) => p.PostAsync(name, null, name));")]
    [InlineData("""
        class Handler : IRecordHandler<string, string>
        {
            public async Task HandleAsync(Record r, CancellationToken t) => await p.PostAsync(name, null, name);
        }
        """)]
    public Task Safe_code_is_not_reported(string code) => ExpectAsync(code);

    [Fact]
    public async Task Incomplete_code_does_not_fail_the_analyzer()
    {
        const string Code = """
            await foreach (var r in c.ReadAsync().Take(9)) { var x = x ?? r; list.Add(x); await p?.PostAsync(new()); }
            """;
        for (int length = 0; length < Code.Length; length += 3)
        {
            Diagnostic[] found = await Snippet.Of(Snippet.Member + Code[..length]).AnalyzeAsync(mustCompile: false);
            Assert.DoesNotContain(found, each => each.Id is "BRK0000" or "AD0001");
        }
    }

    [Theory]
    [InlineData("", DiagnosticSeverity.Warning)]
    [InlineData("dotnet_diagnostic.BRK0003.severity = error", DiagnosticSeverity.Error)]
    public async Task Code_that_can_lose_records_is_a_warning(string setting, DiagnosticSeverity expected)
    {
        Snippet program = Snippet.Of("_ = raw.SendAsync(null);").WithConfig("/app/.editorconfig", $"[*.cs]\n{setting}");

        Assert.Equal(expected, Assert.Single(await program.AnalyzeAsync()).Severity);
        Assert.Equal(
            ["BRK0000"],
            from rule in new RecordLossAnalyzer().SupportedDiagnostics
            where rule.DefaultSeverity != DiagnosticSeverity.Warning
            select rule.Id);
    }

    private static async Task ExpectAsync(string code, params string[] ids)
    {
        Diagnostic[] found = await Snippet.Of(Snippet.Member + code).AnalyzeAsync();
        Assert.True(
            found.Select(each => each.Id).SequenceEqual(ids), $"{code}\n{string.Join<Diagnostic>('\n', found)}");
    }
}
