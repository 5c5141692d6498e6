using System.Collections.Concurrent;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Google.Type;

namespace LogBroker.Schemas;

/// <summary>The files that clients import without registering them (G9).</summary>
internal static class BuiltInProtos
{
    private static readonly ConcurrentDictionary<string, Lazy<ProtoTypes>> Loaded = [];

    public static ProtoTypes Descriptors => Find("google/protobuf/descriptor.proto")!;

    public static ProtoTypes? Find(string path) =>
        Source(path) is { } source ? Loaded.GetOrAdd(path, _ => new Lazy<ProtoTypes>(() => Load(source()))).Value : null;

    private static ProtoTypes Load(FileDescriptorProto file) => new(file, file.Dependency.Select(path => Find(path)!));

    private static Func<FileDescriptorProto>? Source(string path) =>
        Google(path) is { } descriptor ? descriptor.ToProto : Confluent(path) is { } text ? () => ProtoParser.FromText(text) : null;

    private static FileDescriptor? Google(string path) => path switch
    {
        "google/protobuf/any.proto" => AnyReflection.Descriptor,
        "google/protobuf/api.proto" => ApiReflection.Descriptor,
        "google/protobuf/descriptor.proto" => DescriptorReflection.Descriptor,
        "google/protobuf/duration.proto" => DurationReflection.Descriptor,
        "google/protobuf/empty.proto" => EmptyReflection.Descriptor,
        "google/protobuf/field_mask.proto" => FieldMaskReflection.Descriptor,
        "google/protobuf/source_context.proto" => SourceContextReflection.Descriptor,
        "google/protobuf/struct.proto" => StructReflection.Descriptor,
        "google/protobuf/timestamp.proto" => TimestampReflection.Descriptor,
        "google/protobuf/type.proto" => TypeReflection.Descriptor,
        "google/protobuf/wrappers.proto" => WrappersReflection.Descriptor,
        "google/type/calendar_period.proto" => CalendarPeriodReflection.Descriptor,
        "google/type/color.proto" => ColorReflection.Descriptor,
        "google/type/date.proto" => DateReflection.Descriptor,
        "google/type/datetime.proto" => DatetimeReflection.Descriptor,
        "google/type/dayofweek.proto" => DayofweekReflection.Descriptor,
        "google/type/decimal.proto" => DecimalReflection.Descriptor,
        "google/type/expr.proto" => ExprReflection.Descriptor,
        "google/type/fraction.proto" => FractionReflection.Descriptor,
        "google/type/interval.proto" => IntervalReflection.Descriptor,
        "google/type/latlng.proto" => LatlngReflection.Descriptor,
        "google/type/localized_text.proto" => LocalizedTextReflection.Descriptor,
        "google/type/money.proto" => MoneyReflection.Descriptor,
        "google/type/month.proto" => MonthReflection.Descriptor,
        "google/type/phone_number.proto" => PhoneNumberReflection.Descriptor,
        "google/type/postal_address.proto" => PostalAddressReflection.Descriptor,
        "google/type/quaternion.proto" => QuaternionReflection.Descriptor,
        "google/type/timeofday.proto" => TimeofdayReflection.Descriptor,
        _ => null,
    };

    /// <summary>The names and numbers are those of protobuf-types in github.com/confluentinc/schema-registry.</summary>
    private static string? Confluent(string path) => path switch
    {
        "confluent/type/decimal.proto" =>
            """syntax = "proto3"; package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }""",
        "confluent/type/variant.proto" =>
            """syntax = "proto3"; package confluent.type; message Variant { bytes metadata = 1; bytes value = 2; }""",
        "confluent/meta.proto" => """
            syntax = "proto3"; package confluent; import "google/protobuf/descriptor.proto";
            message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }
            message Rule { string name = 1; string doc = 2; string expr = 3; string sql = 4; }
            extend google.protobuf.FileOptions { Meta file_meta = 1088; }
            extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
            extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
            extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
            extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
            """,
        _ => null,
    };
}
