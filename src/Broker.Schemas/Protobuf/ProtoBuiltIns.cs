using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;

namespace Broker.Schemas;

/// <summary>The imports that need no reference, because Confluent's clients never register them.</summary>
internal static class ProtoBuiltIns
{
    private const string Duration = "import 'google/protobuf/duration.proto';";
    private const string Wrappers = "import 'google/protobuf/wrappers.proto';";

    private static readonly Dictionary<string, Func<FileDescriptor>> WellKnown = new()
    {
        ["google/protobuf/any.proto"] = () => AnyReflection.Descriptor,
        ["google/protobuf/api.proto"] = () => ApiReflection.Descriptor,
        ["google/protobuf/descriptor.proto"] = () => DescriptorReflection.Descriptor,
        ["google/protobuf/duration.proto"] = () => DurationReflection.Descriptor,
        ["google/protobuf/empty.proto"] = () => EmptyReflection.Descriptor,
        ["google/protobuf/field_mask.proto"] = () => FieldMaskReflection.Descriptor,
        ["google/protobuf/source_context.proto"] = () => SourceContextReflection.Descriptor,
        ["google/protobuf/struct.proto"] = () => StructReflection.Descriptor,
        ["google/protobuf/timestamp.proto"] = () => TimestampReflection.Descriptor,
        ["google/protobuf/type.proto"] = () => TypeReflection.Descriptor,
        ["google/protobuf/wrappers.proto"] = () => WrappersReflection.Descriptor,
    };

    /// <summary>The names and numbers of the common types. A file's package is its folder.</summary>
    private static readonly Dictionary<string, string> Common = new()
    {
        ["confluent/meta.proto"] = "import 'google/protobuf/descriptor.proto';" +
            Message("Meta", "string doc, map<string,string> params, repeated string tags") +
            Meta("File", "file") + Meta("Message", "message") + Meta("Field", "field") + Meta("Enum", "enum") +
            Meta("EnumValue", "enum_value"),
        ["confluent/type/decimal.proto"] = Message("Decimal", "bytes value, uint32 precision, int32 scale"),
        ["google/type/calendar_period.proto"] =
            Enum("CalendarPeriod", "CALENDAR_PERIOD_UNSPECIFIED DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR"),
        ["google/type/color.proto"] =
            Wrappers + Message("Color", "float red, float green, float blue, google.protobuf.FloatValue alpha"),
        ["google/type/date.proto"] = Message("Date", "int32 year, int32 month, int32 day"),
        ["google/type/datetime.proto"] = Duration +
            "message DateTime { int32 year = 1; int32 month = 2; int32 day = 3; int32 hours = 4; int32 minutes = 5;" +
            "int32 seconds = 6; int32 nanos = 7;" +
            "oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; } }" +
            Message("TimeZone", "string id, string version"),
        ["google/type/dayofweek.proto"] =
            Enum("DayOfWeek", "DAY_OF_WEEK_UNSPECIFIED MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY"),
        ["google/type/decimal.proto"] = Message("Decimal", "string value"),
        ["google/type/expr.proto"] =
            Message("Expr", "string expression, string title, string description, string location"),
        ["google/type/fraction.proto"] = Message("Fraction", "int64 numerator, int64 denominator"),
        ["google/type/interval.proto"] = "import 'google/protobuf/timestamp.proto';" +
            Message("Interval", "google.protobuf.Timestamp start_time, google.protobuf.Timestamp end_time"),
        ["google/type/latlng.proto"] = Message("LatLng", "double latitude, double longitude"),
        ["google/type/money.proto"] = Message("Money", "string currency_code, int64 units, int32 nanos"),
        ["google/type/month.proto"] = Enum(
            "Month",
            "MONTH_UNSPECIFIED JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER"),
        ["google/type/phone_number.proto"] =
            "message PhoneNumber {" + Message("ShortCode", "string region_code, string number") +
            "oneof kind { string e164_number = 1; ShortCode short_code = 2; } string extension = 3; }",
        ["google/type/postal_address.proto"] = Message(
            "PostalAddress",
            "int32 revision, string region_code, string language_code, string postal_code, string sorting_code, " +
            "string administrative_area, string locality, string sublocality, repeated string address_lines, " +
            "repeated string recipients, string organization"),
        ["google/type/quaternion.proto"] = Message("Quaternion", "double x, double y, double z, double w"),
        ["google/type/timeofday.proto"] =
            Message("TimeOfDay", "int32 hours, int32 minutes, int32 seconds, int32 nanos"),
    };

    /// <summary>Whole files, which other registries may lack: mostly the languages' features for editions.</summary>
    private static readonly Dictionary<string, string> Newer = new()
    {
        ["confluent/type/variant.proto"] =
            "syntax = 'proto3'; package confluent.type;" + Message("Variant", "bytes metadata, bytes value"),
        ["google/protobuf/cpp_features.proto"] = Features(
            "Cpp",
            1000,
            "bool legacy_closed_enum = 1; StringType string_type = 2; bool enum_name_uses_string_view = 3;" +
            "RepeatedType repeated_type = 4;" + Enum("StringType", "STRING_TYPE_UNKNOWN VIEW CORD STRING") +
            Enum("RepeatedType", "REPEATED_TYPE_UNKNOWN LEGACY PROXY")),
        ["google/protobuf/java_features.proto"] = Features(
            "Java",
            1001,
            "bool legacy_closed_enum = 1; Utf8Validation utf8_validation = 2; bool large_enum = 3;" +
            "bool use_old_outer_classname_default = 4; NestInFileClass nest_in_file_class = 5;" +
            Enum("Utf8Validation", "UTF8_VALIDATION_UNKNOWN DEFAULT VERIFY") +
            Enum("NestInFileClass", "NEST_IN_FILE_CLASS_UNKNOWN NO YES LEGACY")),
        ["google/protobuf/go_features.proto"] = Features(
            "Go",
            1002,
            "bool legacy_unmarshal_json_enum = 1; APILevel api_level = 2; StripEnumPrefix strip_enum_prefix = 3;" +
            "OptimizeMode optimize_mode = 4;" + Enum("OptimizeMode", "OPTIMIZE_MODE_UNSPECIFIED SPEED CODE_SIZE") +
            Enum("APILevel", "API_LEVEL_UNSPECIFIED API_OPEN API_HYBRID API_OPAQUE") + Enum(
                "StripEnumPrefix",
                "STRIP_ENUM_PREFIX_UNSPECIFIED STRIP_ENUM_PREFIX_KEEP STRIP_ENUM_PREFIX_GENERATE_BOTH " +
                "STRIP_ENUM_PREFIX_STRIP")),
        ["google/protobuf/c_sharp_features.proto"] = Features("CSharp", 1004, ""),
    };

    private static readonly Lazy<Dictionary<string, ProtoMessage>> DescriptorTypes = new(() =>
        new ProtoLinker([]).Link(Load("google/protobuf/descriptor.proto")!).Messages
            .ToDictionary(message => message.WellKnown!));

    public static HashSet<string> Paths { get; } = [.. WellKnown.Keys, .. Common.Keys, .. Newer.Keys];

    public static bool IsNewer(string path) => Newer.ContainsKey(path);

    /// <summary>Whether a reference of this name is ignored: JSON conversion relies on these files.</summary>
    public static bool IsWellKnown(string path) => WellKnown.ContainsKey(path);

    /// <summary>A message of descriptor.proto, by its simple name.</summary>
    public static ProtoMessage Descriptor(string name) => DescriptorTypes.Value[name];

    /// <summary>A new copy of the file, which the linker may change.</summary>
    public static ProtoFile? Load(string path)
    {
        if (WellKnown.TryGetValue(path, out var file))
        {
            var descriptor = FileDescriptorProto.Parser.ParseFrom(file().SerializedData);
            return new ProtoFile(new SchemaSource(path, ""), descriptor) { IsWellKnown = true };
        }

        if (!Common.TryGetValue(path, out string? body))
        {
            return Newer.TryGetValue(path, out string? text) ? ProtoParser.Parse(new(path, text), new()) : null;
        }

        string package = path[..path.LastIndexOf('/')].Replace('/', '.');
        return ProtoParser.Parse(new SchemaSource(path, $"syntax = 'proto3'; package {package}; {body}"), new());
    }

    private static string Message(string name, string fields) =>
        $"message {name} {{ {string.Concat(fields.Split(", ").Select((field, at) => $"{field} = {at + 1}; "))}}}";

    private static string Enum(string name, string values) =>
        $"enum {name} {{ {string.Concat(values.Split(' ').Select((value, at) => $"{value} = {at}; "))}}}";

    private static string Features(string language, int number, string body) =>
        "edition = '2023'; package pb; import 'google/protobuf/descriptor.proto';" +
        $"extend google.protobuf.FeatureSet {{ {language}Features {language.ToLowerInvariant()} = {number}; }}" +
        $"message {language}Features {{ {body} }}";

    private static string Meta(string target, string name) =>
        $"extend google.protobuf.{target}Options {{ Meta {name}_meta = 1088; }}";
}
