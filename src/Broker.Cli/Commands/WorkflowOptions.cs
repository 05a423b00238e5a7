using System.CommandLine;
using Broker.Client;

namespace Broker.Cli.Commands;

/// <summary>The command-line side of the workflows' inputs.</summary>
internal static class WorkflowOptions
{
    public const string AcceptLoss = "--accept-data-loss";

    extension(LossConsent)
    {
        public static Option<string[]> AcceptOption() => new(AcceptLoss)
        {
            Description = "Accept the loss that a refusal names; may be repeated",
            HelpName = "name",
            Arity = ArgumentArity.OneOrMore,
        };

        /// <summary>The guides of release 1.4.0 show this option, which is now the only behavior.</summary>
        public static Option<bool> NoLossOption() => new("--no-data-loss") { Hidden = true };

        public static LossConsent Of(ParseResult parsed) => new(parsed.ValueOf<string[]>(AcceptLoss) ?? []);
    }

    extension(RegistryConnection)
    {
        public static Option<string?> Option() => new("--schema-registry", "--schema-registry-url")
        {
            Description =
                $"The schema registry, URL,… (or set {RegistryConnection.Variable}); default: the cluster's own",
        };
    }

    /// <summary>The options for these servers. It prints the profile's warnings.</summary>
    public static ClientOptions Connect(this ConnectionProfile profile, string servers) =>
        profile.Connect(servers, Console.Error.WriteLine);

    /// <summary>Prints the problem, if there is one. Returns the exit code.</summary>
    /// <param name="exitCode">The command's own, which has precedence.</param>
    public static int Report(this Revocation revocation, int exitCode = 0)
    {
        if (revocation.Unconfirmed is null)
            return exitCode;
        Console.Error.WriteLine($"broker: {revocation.Unconfirmed}");
        return exitCode == 0 ? Revocation.UnconfirmedExitCode : exitCode;
    }
}
