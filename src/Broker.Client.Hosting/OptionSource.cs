using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;

namespace Broker.Client.Hosting;

/// <summary>Supplies options on first use, so that configuration added after registration still applies.</summary>
internal sealed record OptionSource(
    Func<ClientOptions> Client, Func<ProducerOptions> Producer, Func<string, HandlerOptions> Handler)
{
    public const string UsesReflection = "Binding uses reflection. Pass ClientOptions for trimming or Native AOT.";

    private static readonly string[] Subsections = ["Producer", "Consumer", "Handlers", "Queues", "Outbox", "Inbox"];

    public Func<string, QueueHandlerOptions> Queue { get; init; } = _ => new();

    /// <summary>Binds a subsection to the options of another package.</summary>
    public Func<string, object, object> Extension { get; init; } = (_, defaults) => defaults;

    [RequiresUnreferencedCode(UsesReflection)]
    [RequiresDynamicCode(UsesReflection)]
    public static OptionSource From(IConfiguration section)
    {
        return new(BindClient, () => Bind<ProducerOptions>(section.GetSection("Producer"), new()), BindHandler)
        {
            Extension = (name, defaults) => Bind(section.GetSection(name), defaults),
            Queue = group => Bind<QueueHandlerOptions>(section.GetSection($"Queues:{group}"), new()),
        };

        ClientOptions BindClient()
        {
            IConfiguration own = new ConfigurationBuilder()
                .AddInMemoryCollection(section.AsEnumerable(makePathsRelative: true)
                    .Where(each => each.Value is not null)
                    .Where(each => !Subsections.Contains(each.Key.Split(':')[0], StringComparer.OrdinalIgnoreCase)))
                .Build();
            ClientOptions options = Bind<ClientOptions>(own, new() { BootstrapServers = [] }, PathOf(section));

            // The binder ignores an empty object, but "Tls": {} must not connect in plaintext.
            if (section.GetChildren().Any(child => child.Key.Equals("Tls", StringComparison.OrdinalIgnoreCase)))
                options = options with { Tls = options.Tls ?? new() };
            return options.BootstrapServers is { Count: > 0 } ? options : throw new InvalidOperationException(
                $"{section.GetSection("BootstrapServers").Path} is not configured; set it to a list of host:port");
        }

        HandlerOptions BindHandler(string group)
        {
            ConsumerOptions shared = Bind<ConsumerOptions>(section.GetSection("Consumer"), new());
            HandlerOptions defaults = new() { Consumer = shared with { GroupId = group } };
            return Bind(section.GetSection($"Handlers:{group}"), defaults);
        }
    }

    private static string? PathOf(IConfiguration section) => (section as IConfigurationSection)?.Path;

    [RequiresUnreferencedCode(UsesReflection)]
    [RequiresDynamicCode(UsesReflection)]
    private static T Bind<T>(IConfiguration section, T options, string? path = null)
    {
        try
        {
            section.Bind(options, binder => binder.ErrorOnUnknownConfiguration = true);
            return options;
        }
        catch (InvalidOperationException e)
        {
            throw new InvalidOperationException(
                $"configuration '{path ?? PathOf(section)}' is invalid: {e.Message} {e.InnerException?.Message}",
                e);
        }
    }
}
