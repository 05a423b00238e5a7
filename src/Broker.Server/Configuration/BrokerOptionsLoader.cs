using Broker.Model;
using Broker.Protocol.Security;
using Broker.Server.Configuration.Authentication;

namespace Broker.Server.Configuration;

/// <summary>
/// Binds the file, environment and command line to <see cref="BrokerOptions"/>, and reports all errors together.
/// </summary>
public static class BrokerOptionsLoader
{
    /// <summary>The environment overrides the file, and the command line overrides both.</summary>
    /// <param name="fileName">The file's name in error messages.</param>
    /// <exception cref="ConfigurationException">A key is unknown, missing or invalid, or two keys conflict.</exception>
    public static BrokerOptions Load(
        string fileName,
        string json,
        IEnumerable<KeyValuePair<string, string>> environment,
        IReadOnlyList<string> arguments) => Load(fileName, json, environment, arguments, out _);

    /// <summary>Loads a configuration whose file content is JSON or Java properties.</summary>
    /// <param name="warnings">Settings without effect, and assumptions that the operator should check.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    public static BrokerOptions Load(
        string fileName,
        string content,
        IEnumerable<KeyValuePair<string, string>> environment,
        IReadOnlyList<string> arguments,
        out IReadOnlyList<string> warnings) => Load(
            fileName, content, environment, arguments, _ => throw new IOException("No file access."), out warnings);

    /// <summary>Loads a configuration that may refer to other files, as Kafka's config providers do.</summary>
    /// <param name="readFile">Returns a file's content, or throws <see cref="IOException"/>.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    public static BrokerOptions Load(
        string fileName,
        string content,
        IEnumerable<KeyValuePair<string, string>> environment,
        IReadOnlyList<string> arguments,
        Func<string, byte[]> readFile,
        out IReadOnlyList<string> warnings)
    {
        SettingErrors errors = [];
        var notices = new List<string>();
        warnings = notices;
        return Read(fileName, content, environment, arguments, readFile, errors, notices).Options
            ?? throw new ConfigurationException([.. errors.Distinct()]);
    }

    /// <summary>Describes a configuration for a bug report. An invalid one does not throw.</summary>
    internal static ConfigSummary Summarize(
        string fileName,
        string content,
        IEnumerable<KeyValuePair<string, string>> environment,
        IReadOnlyList<string> arguments,
        Func<string, byte[]> readFile)
    {
        SettingErrors errors = [];
        var (_, values, secrets) = Read(fileName, content, environment, arguments, readFile, errors, []);

        // An unknown key or a syntax error may quote a misplaced secret.
        IEnumerable<string> comments =
            from error in errors.Distinct()
            let isSafe = Settings.All.Any(setting => setting.Key == errors.Keys.GetValueOrDefault(error))
            select $"# error: {(isSafe ? secrets.Redact(error) : "run `broker config check` to see it")}\n";
        return new ConfigSummary(
            string.Concat(comments) + secrets.Format(values.Given),
            values.Given.GetValueOrDefault(Settings.DataDirectory.Key),
            secrets);
    }

    /// <returns>No options if there are errors.</returns>
    private static (BrokerOptions? Options, SettingValues Values, SecretFilter Secrets) Read(
        string fileName,
        string content,
        IEnumerable<KeyValuePair<string, string>> environment,
        IReadOnlyList<string> arguments,
        Func<string, byte[]> readFile,
        SettingErrors errors,
        List<string> notices)
    {
        KeyValuePair<string, string>[] variables = [.. environment];
        IReadOnlyList<SettingText> file = SettingSource.FromFile(fileName, content, errors, notices);
        bool isReadable = errors.Count == 0 || file.Count > 0;
        IReadOnlyList<SettingText> own = SettingSource.FromEnvironment(variables);
        IReadOnlyList<SettingText> overrides = SettingSource.FromArguments(arguments, errors);
        var kafka = new KafkaVariables(readFile, errors, notices).Read(variables, [.. file, .. own, .. overrides]);
        IReadOnlyList<SettingText>[] sources = new ConfigProviders(variables, readFile, errors)
            .Resolve([kafka.Defaults, file, kafka.Settings, own, overrides]);

        // The runtime has replaced the invalid bytes of variables and arguments, which would change a password.
        errors.AddRange(
            from text in sources.SelectMany(source => source)
            where text.Value.Contains('\uFFFD')
            select $"{text.Key}: the value in {text.Origin} is not UTF-8 text; convert it to UTF-8.");

        var values = new SettingValues(errors);
        values.Add(KafkaSettings.Translate(sources, values, errors, notices));
        string origin = kafka.Settings.Count > 0 ? "" : $" in {fileName}";
        if (values.Ignored.Count > 0)
            notices.Add($"These settings{origin} have no effect: {string.Join(", ", values.Ignored)}.");
        var secrets = new SecretFilter(
            [
                .. sources.SelectMany(source => source).Select(each => KeyValuePair.Create(each.Key, each.Value)),
                .. values.JaasUsers.Values.Select(password => KeyValuePair.Create("password", password)),
                .. variables,
            ],
            readFile);

        // Binding goes on after errors, so that one run lists everything that has to change.
        BrokerOptions? options = isReadable ? Bind(values, errors) : null;
        foreach (SettingText text in values.Retired)
            RetiredSetting.Find(text.Key)!.Report(text, errors, notices);
        errors.AddRange(
            from setting in values.Given
            where KafkaValues.WithoutListener(setting.Key) is "ssl.keystore.location" or "ssl.truststore.location"
            let advice = JavaKeystore.ConversionAdvice(setting.Value, readFile)
            where advice is not null
            select $"{setting.Key}: {advice}");
        if (options is null || errors.Count > 0)
            return (null, values, secrets);

        notices.AddRange(UnusedSecuritySettings.Warnings(options));
        return (options with { Secrets = secrets }, values, secrets);
    }

    /// <summary>Whether the environment has <c>BROKER__*</c> variables, or a broker's <c>KAFKA_*</c> ones.</summary>
    internal static bool HasSettings(IReadOnlyDictionary<string, string> environment) =>
        SettingSource.FromEnvironment(environment).Count > 0 || KafkaVariables.ConfigureBroker(environment);

    private static BrokerOptions? Bind(SettingValues values, SettingErrors errors)
    {
        BrokerOptions options = SettingBinding.Bind(values);
        options = options with
        {
            Listeners = Listeners(values, errors),
            HttpApi = options.HttpApi with { Oidc = HttpApiSettings.ReadOidc(values) },
            Security = new SecurityOptionsReader(values, errors).Read(),
        };

        // The rules would misread the defaults that stand in for invalid values.
        if (errors.Count > values.UnknownKeys)
            return null;

        options = AddressDefaults.Apply(options);
        BrokerOptionsRules.Check(options, errors);
        return options;
    }

    private static List<ListenerOptions> Listeners(SettingValues values, SettingErrors errors)
    {
        var listeners = new List<ListenerOptions>();
        foreach (string name in values.Listeners)
        {
            HostAndPort bind = values.ListenerAddress(ListenerSettings.BindKey(name), 0).GetValueOrDefault();
            HostAndPort? advertised = values.ListenerAddress(ListenerSettings.AdvertisedKey(name), 1);
            listeners.Add(new ListenerOptions(name, bind, advertised ?? bind));
        }

        if (listeners.Count == 0)
            errors.Add("listeners.NAME.bind: no client listener is configured; set this key or add one to listeners.");

        return listeners;
    }
}
