using System.Text.Json.Nodes;
using Broker.Interop.Tests.Readers;

namespace Broker.Interop.Tests.Clients;

/// <summary>All stock clients that can be driven the same way. kcat has tests of its own besides.</summary>
internal static class StockClients
{
    public static IReadOnlyList<string> Names { get; } =
        ["Confluent.Kafka", "python3-confluent-kafka", "python3-kafka", "kafkajs", "@platformatic/kafka"];

    private static readonly string[] AllCodecs = ["none", "gzip", "snappy", "lz4", "zstd"];

    public static IStockClient Named(string name, string bootstrap) => name switch
    {
        "kcat" => new KcatClient(bootstrap),
        "Confluent.Kafka" => new ConfluentClient(bootstrap),
        "python3-confluent-kafka" => Scripted(name, bootstrap, AllCodecs),
        "python3-kafka" => Scripted(name, bootstrap, AllCodecs, idempotent: false),
        "kafkajs" => Scripted(name, bootstrap, ["none", "gzip"], assigns: false),
        "@platformatic/kafka" => Scripted(name, bootstrap, AllCodecs),
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "no such client"),
    };

    /// <summary>A member of a group that goes on by itself until it is killed; only one script can.</summary>
    public static GroupMember Join(string name, string bootstrap, string group, string topic)
    {
        (string interpreter, string script) = ScriptOf(name);
        return new GroupMember(interpreter, script, new JsonObject
        {
            ["verb"] = "member",
            ["bootstrap"] = bootstrap,
            ["group"] = group,
            ["topic"] = topic,
        });
    }

    /// <summary>A member of a group that does what it is told.</summary>
    public static Task<Reader> ReadAsync(string name, string bootstrap, ReaderSettings settings)
    {
        if (name == "kcat")
            return Task.FromResult<Reader>(new KcatReader(bootstrap, settings));
        if (name == "Confluent.Kafka")
            return Task.FromResult<Reader>(new ConfluentReader(bootstrap, settings));
        (string interpreter, string script) = ScriptOf(name);
        return ScriptReader.JoinAsync(interpreter, script, bootstrap, settings);
    }

    /// <summary>
    /// A program that reads a topic and writes each value to another one, with "!" behind it, exactly once, whoever
    /// dies meanwhile; until it is disposed of.
    /// </summary>
    public static async Task<IDisposable> TransferAsync(
        string name, string bootstrap, string group, string from, string to)
    {
        if (name == "Confluent.Kafka")
            return new TransferWorker(bootstrap, group, from, to);
        (string interpreter, string script) = ScriptOf(name);
        var process = new ScriptProcess(interpreter, script);
        await process.TellAsync(new JsonObject
        {
            ["verb"] = "transfer",
            ["bootstrap"] = bootstrap,
            ["group"] = group,
            ["topic"] = from,
            ["to"] = to,
            ["id"] = TransferIdOf(group),
        });
        return process;
    }

    /// <summary>The transactional id of such a program.</summary>
    public static string TransferIdOf(string group) => $"{group}-id";

    public static IEnumerable<IStockClient> All(string bootstrap) => Names.Select(name => Named(name, bootstrap));

    // Debian's modules belong to Debian's interpreter, whatever else is on the path.
    public const string Python = "/usr/bin/python3";

    private static (string Interpreter, string Script) ScriptOf(string name) => name switch
    {
        "python3-confluent-kafka" => (Python, Script("python/confluent.py")),
        "python3-kafka" => (Python, Script("python/pure.py")),
        "kafkajs" => (Node, Script("node/kafkajs.mjs")),
        "@platformatic/kafka" => (Node, Script("node/platformatic.mjs")),
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "no such script"),
    };

    private const string NodeNeed = "Node.js 22 or later or micromamba, and npm ci in tests/Broker.Interop.Tests/node";

    public static string Node => File.Exists(InstalledNode) ? InstalledNode : "node";

    public static bool HasNode => File.Exists(Script("node/node_modules/.package-lock.json"))
        && Requires.Succeeds(Node, "-e", "process.exit(parseInt(process.versions.node) >= 22 ? 0 : 1)");

    /// <summary>Skips the test unless every stock client is installed.</summary>
    public static void RequireAll()
    {
        Requires.Programs("kcat");
        foreach (string name in Names.Except(["Confluent.Kafka"]))
            RequireScript(ScriptOf(name).Script);
    }

    /// <summary>Skips the test unless the script's interpreter and libraries are installed.</summary>
    public static void RequireScript(string script)
    {
        if (Path.GetExtension(script) != ".py")
        {
            Requires.That(HasNode, NodeNeed);
            return;
        }

        (string packages, string modules) = Path.GetFileName(script) switch
        {
            "confluent.py" => ("python3-confluent-kafka", "confluent_kafka"),
            "qpid_proton.py" => ("python3-qpid-proton", "proton"),
            _ => ("python3-kafka, python3-snappy, python3-lz4 and python3-zstandard", "kafka, snappy, lz4, zstandard"),
        };
        Requires.Success(packages, Python, "-c", $"import {modules}");
    }

    private static string InstalledNode => Path.Combine(Tree.Root, ".build", "node", "bin", "node");

    private static ScriptClient Scripted(
        string name, string bootstrap, IReadOnlyList<string> codecs, bool idempotent = true, bool assigns = true)
    {
        (string interpreter, string script) = ScriptOf(name);
        return new ScriptClient(bootstrap, name, interpreter, script)
        {
            Codecs = codecs,
            CanBeIdempotent = idempotent,
            CanAssign = assigns,
        };
    }

    private static string Script(string path) => Path.Combine(Tree.Suite, path);
}
