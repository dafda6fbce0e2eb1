using TimeZoneConverter;

namespace Toystore.Server;

/// <summary>The time zones of schedules, whose hosts may run on another operating system than this process.</summary>
internal static class TimeZones
{
    /// <summary>Returns the zone with a Windows or an IANA name; null if this machine lacks it.</summary>
    public static TimeZoneInfo? Find(string name) => TZConvert.TryGetTimeZoneInfo(name, out var zone) ? zone : null;
}
