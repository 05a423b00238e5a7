using Broker.Client;

namespace Broker.Chaos.Programs;

/// <summary>How the program under test learns the address of its cluster.</summary>
internal static class ProgramEnvironment
{
    private const string Placeholder = "{bootstrap}";

    public static string[] Command(ProgramOptions options, ClientOptions connection) =>
        [.. options.Command.Select(word => word.Replace(Placeholder, Bootstrap(connection), StringComparison.Ordinal))];

    /// <summary>Also replaces an inherited profile, which could point to a production cluster.</summary>
    /// <param name="profile">The client properties file to write.</param>
    public static Dictionary<string, string?> Variables(
        ProgramOptions options, ClientOptions connection, string profile)
    {
        string bootstrap = Bootstrap(connection);
        File.WriteAllText(profile, Profile(connection));
        return new()
        {
            ["BROKER_BOOTSTRAP"] = bootstrap,
            ["KAFKA_BOOTSTRAP_SERVERS"] = bootstrap,
            ["BROKER_PROFILE"] = profile,
            ["CHAOS_INPUT_TOPIC"] = options.Pipeline?.Input,
            ["CHAOS_OUTPUT_TOPIC"] = options.Pipeline?.Output,
        };
    }

    /// <summary>The text of a client properties file.</summary>
    public static string Profile(ClientOptions connection) =>
        $"bootstrap.servers={Bootstrap(connection)}\n" + (connection.Sasl is not { } sasl ? "" : $"""
            security.protocol=SASL_SSL
            ssl.ca.location={connection.Tls?.CaFile}
            sasl.mechanism=SCRAM-SHA-256
            sasl.username={sasl.Username}
            sasl.password={sasl.Password}

            """);

    private static string Bootstrap(ClientOptions connection) => string.Join(',', connection.BootstrapServers);
}
