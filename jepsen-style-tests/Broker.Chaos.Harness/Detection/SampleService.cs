using System.Collections.Immutable;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Chaos.Scenarios;
using Broker.Model;

namespace Broker.Chaos.Harness.Detection;

/// <summary>A version of a sample service, and the verdict that <c>broker chaos exec</c> should give it.</summary>
/// <param name="Anomaly">The finding that reveals its bug; null for a correct version.</param>
/// <param name="IsExactlyOnce">Whether it claims to write no duplicates.</param>
internal sealed record SampleService(string Kind, string Version, string? Anomaly, bool IsExactlyOnce = false)
{
    private const string Python = "python";
    private const string CSharp = "csharp";
    private const string Postgres = "postgres";
    private const string Celery = "celery";
    private const string Avro = "avro";
    private const string Outbox = "outbox";
    private const string Queue = "queue";
    private const string Api = "api";
    private const string Orders = "orders";
    private const string Lost = "record-lost";
    private const string Duplicated = "record-duplicated";

    public static ImmutableArray<SampleService> All { get; } =
    [
        new(Python, "exactly-once", null, IsExactlyOnce: true),
        new(Python, "at-least-once", null),
        new(Python, "auto-commit", Lost),
        new(Python, "buffered-output", Lost),
        new(CSharp, "exactly-once", null, IsExactlyOnce: true),
        new(Python, "ignored-error", Lost),
        new(Python, "commit-on-exit", Lost),
        new(CSharp, "at-least-once", null),
        new(Python, "unordered-retry", "record-reordered"),
        new(CSharp, "commit-first", Lost),
        new(Python, "crash-on-revoke", "program-exited"),
        new(CSharp, "no-acks", Lost),
        new(Python, "no-rewind", Lost, IsExactlyOnce: true),
        new(CSharp, "dead-worker", "program-stalled"),
        new(Python, "offsets-outside", Duplicated, IsExactlyOnce: true),
        new(CSharp, "output-outside", Duplicated, IsExactlyOnce: true),
        new(Python, "latest-offset", Lost),
        new(Python, "expired-write", Lost),
        new(Python, "flush-timeout", Lost),
        new(Postgres, "correct", null, IsExactlyOnce: true),
        new(Postgres, "no-unique-key", Duplicated, IsExactlyOnce: true),
        new(Celery, "correct", null),
        new(Celery, "early-ack", Lost),
        new(Avro, "correct", null),
        new(Avro, "no-flush", Lost),
        new(Outbox, "correct", null),
        new(Outbox, "marked-first", Lost),
        new(Python, "first-offset", Lost),
        new(Orders, "correct", null),
        new(Orders, "no-outbox", Lost),
        new(Queue, "correct", null),
        new(Queue, "accept-first", Lost),
        new(Queue, "failed-jobs", "record-dead-lettered"),
        new(Api, "correct", null),
        new(Api, "publish-first", "record-unexpected"),
        new(Api, "confirm-first", "request-lost"),
        new(Postgres, "swallowed-error", Lost, IsExactlyOnce: true),
    ];

    public string Name => $"{Kind}-{Version}";

    private static string WithPostgres => Path.Combine(Tree.Root, "scripts", "with-postgres");

    private static string[] DatabaseOutage =>
    [
        "--stop-dependency", $"{Shell.Quote(WithPostgres)} --stop",
        "--start-dependency", $"{Shell.Quote(WithPostgres)} --start",
    ];

    private string Program => PathOf(Kind switch
    {
        Python => "invoicing.py",
        Postgres => "postgres_consumer.py",
        Celery => "celery_worker.py",
        Avro => "avro_processor.py",
        Outbox => "outbox.py",
        Api => "invoice_api.py",
        Orders => "../Orders/bin/Release/net10.0/Orders",
        _ => "bin/Release/net10.0/Invoicing",
    });

    private string[] Pipeline => Kind switch
    {
        Postgres =>
        [
            "--input", "orders", "--id", "json:id", "--results", "psql -XAtc 'select order_id from invoices'",
            .. DatabaseOutage,
        ],
        Celery => ["--feed", $"{Shell.Quote(Program)} --send", "--results", "cat \"$INVOICES\""],
        Avro => ["--input", "orders", "--schema", PathOf("order.avsc"), "--output", "invoices"],
        Outbox => ["--expected", "psql -XAtc 'select id from invoices'", "--output", "invoices", "--id", "json:id"],
        Queue => ["--input", "orders", "--input-type", "queue", "--output", "invoices", "--id", "json:id"],
        Api => ApiPipeline("{id}", "invoices"),
        Orders => ApiPipeline("orders/{id}?cents=500", "orders"),
        _ => ["--input", "orders", "--output", "invoices", "--id", "json:id"],
    };

    /// <summary>Runs it with the default faults. The report and the output go into the folder.</summary>
    public async Task<Trial> TryAsync(int seed, string folder, IEnumerable<string> options, CancellationToken token)
    {
        string report = Directory.CreateDirectory(Path.Combine(folder, $"{Name}-{seed}")).FullName;
        string log = $"{report}.log";

        // Not in the report folder, whose path can be too long for a socket.
        string socket = Path.Combine(Path.GetTempPath(), $"api-{Guid.NewGuid():N}.sock");
        long started = Stopwatch.GetTimestamp();
        using LaunchedProcess exec = new(
            [
                .. Kind is Postgres or Outbox or Api or Orders ? [WithPostgres] : (string[])[],
                Tree.Broker, "chaos", "exec", .. Pipeline,
                .. IsExactlyOnce ? [] : (string[])["--allow", "duplicates"],
                "--seed", $"{seed}", "--report", report, .. options, "--", Program, .. Arguments(socket),
            ],
            log,
            [new("INVOICES", Path.Combine(report, "invoices.txt")), new("API_SOCKET", socket)]);
        int code = await exec.Exited.WaitAsync(token);
        File.Delete(socket);
        string verdict = Path.Combine(report, "verdict.json");
        string[] findings = !File.Exists(verdict) ? [] :
        [
            .. from finding in JsonNode.Parse(await File.ReadAllTextAsync(verdict, token))!["findings"]!.AsArray()
               where finding["allowed"] is null
               select $"{finding["name"]}",
        ];
        bool isRight = Anomaly is null ? code == 0 : code == 1 && findings.Contains(Anomaly);
        string result = string.Join(", ", [$"exit code {code}", .. findings]);
        return new Trial(this, isRight, Stopwatch.GetElapsedTime(started), result, log);
    }

    private static string PathOf(string file) => Path.Combine(Tree.Root, "docs", "samples", "Invoicing", file);

    /// <param name="name">The name of both the table and the topic.</param>
    private static string[] ApiPipeline(string path, string name) =>
    [
        "--feed", $"curl -fsS --unix-socket \"$API_SOCKET\" -X POST 'http://localhost/{path}'",
        "--expected", $"psql -XAtc 'select id from {name}'", "--output", name, "--id", "json:id", .. DatabaseOutage,
    ];

    private string[] Arguments(string socket) => (Kind, Anomaly) switch
    {
        (Orders, null) => ["api", "--url", $"http://unix:{socket}"],
        (Orders, _) => ["api", "--url", $"http://unix:{socket}", $"--{Version}"],
        (Queue, null) => ["--queue"],
        (Queue, _) => ["--queue", "--bug", Version],
        (_, null) => Version == "at-least-once" ? ["--at-least-once"] : [],
        _ => ["--bug", Version],
    };
}

/// <param name="IsRight">Whether the bug was found, or the correct version passed.</param>
internal sealed record Trial(SampleService Service, bool IsRight, TimeSpan Time, string Result, string LogFile)
{
    /// <summary>Enough for an error that quotes the end of another log.</summary>
    private const int TailLines = 30;

    public string Details =>
        string.Join("\n  ", [$"{Result}; {LogFile} ends with:", .. File.ReadLines(LogFile).TakeLast(TailLines)]);
}
