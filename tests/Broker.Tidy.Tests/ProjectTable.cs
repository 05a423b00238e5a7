namespace Broker.Tidy.Tests;

/// <summary>
/// The projects and packages that each project may reference.
/// What is absent here is forbidden. A room that does not exist yet may stand here already.
/// </summary>
internal static class ProjectTable
{
    public const string Analyzer = " (analyzer)";

    public static IReadOnlyDictionary<string, string[]> Projects { get; } = new Dictionary<string, string[]>
    {
        ["Broker.Model"] = [],
        ["Broker.Generators"] = [],
        ["Broker.Protocol"] = ["Broker.Model", "Broker.Generators" + Analyzer],
        ["Broker.Storage"] = ["Broker.Model"],
        ["Broker.Raft"] = ["Broker.Model"],
        ["Broker.Replication"] = ["Broker.Model", "Broker.Raft", "Broker.Storage"],
        ["Broker.Metadata"] = ["Broker.Model", "Broker.Generators" + Analyzer],
        ["Broker.MetadataQuorum"] = ["Broker.Model", "Broker.Metadata", "Broker.Storage"],
        ["Broker.Server"] =
        [
            "Broker.Model", "Broker.Protocol", "Broker.Storage", "Broker.Raft", "Broker.Replication",
            "Broker.Metadata", "Broker.MetadataQuorum",
        ],
        ["Broker.Client"] = ["Broker.Model", "Broker.Protocol", "Broker.Client.CodeFixes"],
        ["Broker.Client.Analyzers"] = [],
        ["Broker.Client.CodeFixes"] = ["Broker.Client.Analyzers"],
        ["Broker.Templates"] = [],
        ["Broker.Client.Hosting"] = ["Broker.Client", "Broker.Model", "Broker.Protocol"],
        ["Broker.Client.EntityFrameworkCore"] =
            ["Broker.Client", "Broker.Client.Hosting", "Broker.Model", "Broker.Protocol"],
        ["Broker.Client.Aspire"] = ["Broker.Client", "Broker.Client.Hosting", "Broker.Model"],
        ["Broker.Aspire.Hosting"] = ["Broker.Cli", "Broker.Client", "Broker.Model", "Broker.Protocol"],
        ["Broker.Testing"] =
        [
            "Broker.Server", "Broker.Client", "Broker.Model", "Broker.Metadata", "Broker.Replication", "Broker.Storage",
            "Broker.Protocol", "Broker.Tiering", "Broker.SchemaRegistry", "Broker.Amqp", "Broker.HttpApi",
        ],
        ["Broker.HttpApi"] =
        [
            "Broker.Server", "Broker.Client", "Broker.Model", "Broker.Metadata", "Broker.Protocol",
            "Broker.Replication", "Broker.Storage", "Broker.SchemaRegistry", "Broker.Schemas",
        ],
        ["Broker.Amqp"] =
        [
            "Broker.Server", "Broker.Model", "Broker.Metadata", "Broker.Protocol", "Broker.Replication",
            "Broker.Storage",
        ],
        ["Broker.Tiering"] =
        [
            "Broker.Metadata", "Broker.Model", "Broker.Protocol", "Broker.Raft", "Broker.Replication",
            "Broker.Server", "Broker.Storage",
        ],
        ["Broker.Schemas"] = [],
        ["Broker.SchemaRegistry"] =
        [
            "Broker.Metadata", "Broker.Model", "Broker.Protocol", "Broker.Replication", "Broker.Schemas",
            "Broker.Server", "Broker.Storage",
        ],
        ["Broker.Client.SchemaRegistry"] = ["Broker.Client", "Broker.Model", "Broker.Protocol"],
        ["Broker.Client.SchemaRegistry.Avro"] = ["Broker.Client", "Broker.Client.SchemaRegistry"],
        ["Broker.Client.SchemaRegistry.Json"] = ["Broker.Client", "Broker.Client.SchemaRegistry", "Broker.Schemas"],
        ["Broker.Client.SchemaRegistry.Protobuf"] = ["Broker.Client", "Broker.Client.SchemaRegistry", "Broker.Schemas"],
        ["Broker.Yaml"] = [],
        ["Broker.Streams"] = ["Broker.Client", "Broker.Model"],
        ["Broker.Workflows"] =
        [
            "Broker.Amqp", "Broker.Client", "Broker.Client.SchemaRegistry", "Broker.Metadata", "Broker.Model",
            "Broker.Protocol", "Broker.Schemas", "Broker.Server", "Broker.Tiering", "Broker.Yaml",
        ],
        ["Broker.Cli"] =
        [
            "Broker.Tiering", "Broker.SchemaRegistry",
            "Broker.Server", "Broker.Client", "Broker.Model", "Broker.Protocol", "Broker.Storage", "Broker.Testing",
            "Broker.HttpApi", "Broker.Amqp", "Broker.Chaos", "Broker.Metadata", "Broker.Schemas",
            "Broker.Client.SchemaRegistry", "Broker.Workflows", "Broker.Yaml",
        ],

        // It knows a cluster only from outside.
        ["Broker.Chaos"] = ["Broker.Client", "Broker.Model", "Broker.Protocol", "Broker.Yaml"],
        ["Broker.Chaos.Harness"] = ["Broker.Chaos", "Broker.Client", "Broker.Model", "Broker.Protocol"],
    };

    public static IReadOnlyDictionary<string, string[]> Packages { get; } = new Dictionary<string, string[]>
    {
        ["Broker.Model"] = [],
        ["Broker.Generators"] = ["Microsoft.CodeAnalysis.CSharp"],
        ["Broker.Protocol"] = ["K4os.Compression.LZ4.Streams", "ZstdSharp.Port", "Snappier"],
        ["Broker.Storage"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["Broker.Raft"] = [],
        ["Broker.Replication"] = ["MessagePack", "Microsoft.Extensions.Logging.Abstractions"],
        ["Broker.Metadata"] = ["MessagePack", "Microsoft.Extensions.Logging.Abstractions"],
        ["Broker.MetadataQuorum"] =
            ["MessagePack", "DotNext.Net.Cluster", "Microsoft.Extensions.Logging.Abstractions"],
        ["Broker.Server"] =
        [
            "Microsoft.IdentityModel.JsonWebTokens",
            "prometheus-net.AspNetCore", "OpenTelemetry.Extensions.Hosting",
            "OpenTelemetry.Exporter.OpenTelemetryProtocol", "OpenTelemetry.Exporter.Prometheus.AspNetCore",
            "Microsoft.Extensions.Hosting",
        ],
        ["Broker.Client"] = ["MessagePack", "Microsoft.Extensions.Logging.Abstractions", "System.IO.Hashing"],
        ["Broker.Client.Analyzers"] = ["Microsoft.CodeAnalysis.CSharp"],
        ["Broker.Client.CodeFixes"] = ["Microsoft.CodeAnalysis.CSharp.Workspaces"],
        ["Broker.Client.Hosting"] =
            ["Microsoft.Extensions.Configuration.Binder", "Microsoft.Extensions.Diagnostics.HealthChecks"],
        ["Broker.Client.EntityFrameworkCore"] = ["Microsoft.EntityFrameworkCore.Relational"],
        ["Broker.Client.Aspire"] = ["OpenTelemetry.Extensions.Hosting"],
        ["Broker.Aspire.Hosting"] = ["Aspire.Hosting"],
        ["Broker.Testing"] = [],
        ["Broker.HttpApi"] = ["Microsoft.AspNetCore.OpenApi"],
        ["Broker.Amqp"] = ["Microsoft.Azure.Amqp"],
        ["Broker.Tiering"] = ["AWSSDK.S3", "AWSSDK.SecurityToken", "Azure.Storage.Blobs"],
        ["Broker.Schemas"] = ["Google.Protobuf"],
        ["Broker.SchemaRegistry"] = [],
        ["Broker.Client.SchemaRegistry"] = [],
        ["Broker.Client.SchemaRegistry.Avro"] = ["Apache.Avro"],
        ["Broker.Client.SchemaRegistry.Json"] = [],
        ["Broker.Client.SchemaRegistry.Protobuf"] = ["Google.Protobuf"],
        ["Broker.Streams"] = [],
        ["Broker.Yaml"] = ["YamlDotNet"],
        ["Broker.Workflows"] = [],
        ["Broker.Cli"] =
        [
            "System.CommandLine", "Spectre.Console", "HdrHistogram", "Microsoft.Extensions.Hosting",
            "OpenTelemetry.Extensions.Hosting", "OpenTelemetry.Exporter.Prometheus.AspNetCore",
        ],
        ["Broker.Chaos"] = ["RabbitMQ.Client", "System.CommandLine"],
        ["Broker.Chaos.Harness"] =
            ["Confluent.Kafka", "librdkafka.redist", "Microsoft.Azure.Amqp", "RabbitMQ.Client", "System.CommandLine"],
    };

    /// <summary>Rooms whose code runs in the simulator, so that clocks, threads and files are handed in.</summary>
    public static IReadOnlySet<string> ServerSide { get; } = new HashSet<string>
    {
        "Broker.Storage", "Broker.Raft", "Broker.Replication", "Broker.Metadata", "Broker.MetadataQuorum",
        "Broker.Server", "Broker.Tiering",
    };
}
